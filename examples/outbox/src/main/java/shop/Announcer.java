package shop;

/** Announces an order. The order's database transaction is still open. */
interface Announcer {
    void announce(Purchase order) throws Exception;
}
