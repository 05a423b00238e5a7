namespace Broker.Client.Consuming;

/// <summary>Consecutive fetches that failed and are retried, which no reader would otherwise notice.</summary>
/// <param name="First">A timestamp of the client's clock.</param>
/// <param name="Cause">Of the last failure.</param>
internal sealed record FailedFetches(long First, long Last, string Cause)
{
    /// <param name="earlier">Null if the previous fetch succeeded.</param>
    public static FailedFetches After(FailedFetches? earlier, TimeProvider clock, string cause)
    {
        long now = clock.GetTimestamp();
        return new(earlier?.First ?? now, now, cause);
    }

    /// <summary>Null unless the failures have continued for longer than the limit.</summary>
    public string? Describe(string subject, TimeProvider clock, TimeSpan limit) =>
        clock.GetElapsedTime(First, Last) > limit ? $"{subject} could not be read for over {limit}: {Cause}" : null;
}
