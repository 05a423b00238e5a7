using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>The end offset of a leader epoch: the offset after its last record.</summary>
internal readonly record struct EpochEnd(Term Epoch, Offset End);
