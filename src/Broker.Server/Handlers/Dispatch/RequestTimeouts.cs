namespace Broker.Server.Handlers.Dispatch;

/// <summary>Turns a request's timeout field into a bounded timeout.</summary>
internal static class RequestTimeouts
{
    private const int LongestMilliseconds = 30 * 60 * 1000;
    private const int DefaultMilliseconds = 10 * 1000;

    /// <summary>
    /// The timeout is capped, because an admin request blocks the later requests of its connection. Zero or less
    /// selects a default: Kafka completes local work whatever the timeout, and clients rely on that, while here the
    /// same work waits for a flush or a quorum.
    /// </summary>
    public static TimeSpan Of(int milliseconds) => TimeSpan.FromMilliseconds(
        milliseconds <= 0 ? DefaultMilliseconds : Math.Min(milliseconds, LongestMilliseconds));

    /// <summary>For requests whose timeout Kafka ignores, so that clients may send any value.</summary>
    public static TimeSpan AtLeastDefault(int milliseconds) => Of(Math.Max(milliseconds, DefaultMilliseconds));
}
