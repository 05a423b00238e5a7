namespace Broker.Chaos.Histories;

/// <summary>What an operation carries besides its time and process.</summary>
[Flags]
internal enum Contents
{
    None = 0,
    Error = 1,
    Sends = 2,
    Polls = 4,
    SeveralSteps = 8,
    Register = 16,
    CorruptRecord = 32,
}

/// <summary>What many operations share. A history can be filtered by it without decoding its operations.</summary>
/// <param name="Id">Its number within one history.</param>
internal sealed record OperationKind(int Id, string Function, OperationType Type, bool IsNemesis, Contents Contents)
{
    public bool IsCompletion => Type != OperationType.Invoke && !IsNemesis;

    public bool HasAll(Contents contents) => (Contents & contents) == contents;
}
