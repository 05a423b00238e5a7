using System.Globalization;

namespace Broker.Testing;

/// <summary>One step of a fault schedule. The same seed, options and number of brokers give the same steps.</summary>
/// <param name="Kind">Exactly one kind.</param>
/// <param name="Broker">The id of the affected broker; null for a lost response, which any broker may lose.</param>
/// <param name="Duration">How long the fault lasts, unless the test body ends first.</param>
/// <param name="Delay">What client latency or a slow disk adds; zero for the other kinds.</param>
/// <param name="Interval">The time without faults that follows, once the brokers are ready again.</param>
public sealed record ScheduledFault(FaultKinds Kind, int? Broker, TimeSpan Duration, TimeSpan Delay, TimeSpan Interval)
{
    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Kind}{(Delay > TimeSpan.Zero ? $" of {Delay.TotalMilliseconds:0} ms" : "")}"
        + $"{(Broker is null ? "" : $" on broker {Broker}")} for {Duration.TotalMilliseconds:0} ms");
}
