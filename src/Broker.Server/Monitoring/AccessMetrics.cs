using Broker.Server.Security;

namespace Broker.Server.Monitoring;

/// <summary>Publishes failed logins and quota throttling. Every series starts at 0, so its first event shows.</summary>
internal static class AccessMetrics
{
    public static void Register(BrokerMeter meter, AuditLog audit, IEnumerable<string> listeners) => meter.Counters(
        "broker.authentication.failures", null, "Failed TLS handshakes and logins.",
        () => meter.By("listener", listeners.Select(name => (name, audit.FailuresOn(name)))));

    public static void Register(BrokerMeter meter, Func<IEnumerable<(string Quota, long Count, TimeSpan Time)>> read)
    {
        meter.Counters(
            "broker.quota.throttles", null, "Requests and connections that exceeded a client quota.",
            () => meter.By("quota", read().Select(each => (each.Quota, each.Count))));
        meter.Counters(
            "broker.quota.throttle.time", "ms", "Sum of the throttle times that client quotas imposed.",
            () => meter.By("quota", read().Select(each => (each.Quota, (long)each.Time.TotalMilliseconds))));
    }
}
