namespace Broker.Chaos.Histories.Logs;

/// <summary>An entry of a log and where it stands.</summary>
internal readonly record struct Place(long Offset, Entry Entry, int TellerIndex)
{
    /// <summary>The first operation that said so.</summary>
    public Operation Teller => Entry.OperationAt(TellerIndex)!;
}
