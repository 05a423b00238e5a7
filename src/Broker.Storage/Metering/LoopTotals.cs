namespace Broker.Storage;

/// <summary>The usage of one kind of loop. Both times only grow.</summary>
/// <param name="Loops">Those that have run and have not ended.</param>
/// <param name="Busy">The time of all loops together.</param>
/// <param name="Busiest">From each sample to the next, the time of the loop that was busiest in between.</param>
internal readonly record struct LoopTotals(string Kind, int Loops, TimeSpan Busy, TimeSpan Busiest);
