namespace Broker.Chaos.Histories;

/// <summary>One record to one key. No other record of that key ever has the same value.</summary>
/// <param name="Offset">Where it was written, in a completion, if that is known.</param>
internal sealed record Send(int Key, long Value, long? Offset = null) : Step;
