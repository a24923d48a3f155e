package ledger;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Entry {
    @Id
    private String id;
    private String content;

    protected Entry() {}

    Entry(String id, String content) {
        this.id = id;
        this.content = content;
    }
}
