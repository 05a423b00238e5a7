namespace Broker.Protocol.Records;

/// <summary>A record that caused its batch to be rejected (KIP-467).</summary>
/// <param name="Index">The record's position in the batch, from 0.</param>
/// <param name="Message">The rule that the record violates.</param>
public readonly record struct RecordError(int Index, string Message);
