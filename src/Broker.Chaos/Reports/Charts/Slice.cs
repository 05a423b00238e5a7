namespace Broker.Chaos.Reports.Charts;

/// <summary>What ended in one short stretch of a run.</summary>
/// <param name="Writes">Operations a second that wrote something and were done.</param>
/// <param name="Reads">Others that were done.</param>
/// <param name="Undone">Those that failed, or of which nobody knows.</param>
/// <param name="Median">How long writes took.</param>
/// <param name="Slowest">All but one in a hundred were faster.</param>
internal readonly record struct Slice(
    double Writes, double Reads, double Undone, TimeSpan Median, TimeSpan Slowest, TimeSpan Longest);
