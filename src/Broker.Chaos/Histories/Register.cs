namespace Broker.Chaos.Histories;

/// <summary>One register and its value; null in the invocation of a read, or where it has none yet.</summary>
internal sealed record Register(int Key, long? Value) : OperationValue;
