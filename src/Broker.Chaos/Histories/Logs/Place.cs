namespace Broker.Chaos.Histories.Logs;

/// <summary>An entry of a log and where it stands.</summary>
/// <param name="Teller">The first operation that said so.</param>
internal readonly record struct Place(long Offset, Entry Entry, Operation Teller);
