/** A thread counts until another has set a flag. */
public class Spin {
    static volatile boolean isReady;

    public static void main(String[] arguments) throws InterruptedException {
        new Thread(() -> {
            java.util.concurrent.locks.LockSupport.parkNanos(20_000_000);
            isReady = true;
        }).start();
        long passes = 0;
        while (!isReady) {
            Thread.onSpinWait();
            passes++;
        }
        System.out.println("done " + passes);
        Thread.sleep(3_600_000);
    }
}
