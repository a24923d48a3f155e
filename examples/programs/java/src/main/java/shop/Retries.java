package shop;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

/**
 * The fix, which the profile `fixed` switches on. Without this bean, Spring calls a failing listener ten times, logs the record,
 * and commits its offset. A restart of the warehouse lasts longer than these attempts.
 */
@Configuration
@Profile("fixed")
class Retries {
    @Bean
    DefaultErrorHandler errorHandler() {
        return new DefaultErrorHandler(new FixedBackOff(500, FixedBackOff.UNLIMITED_ATTEMPTS));
    }
}
