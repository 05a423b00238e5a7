namespace Broker.Server.Timing;

internal static class ExpiryTime
{
    /// <summary>
    /// The time, in Unix milliseconds, that decides whether a stored timestamp has expired or is due. New timestamps
    /// come from <see cref="TimeProvider.GetUtcNow"/>, which is later while the brokers' clocks have no majority.
    /// </summary>
    public static long ExpiryNow(this TimeProvider time) =>
        (time is ClusterClock clock ? clock.Earliest : time.GetUtcNow()).ToUnixTimeMilliseconds();
}
