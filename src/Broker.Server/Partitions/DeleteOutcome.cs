using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>The result of a DeleteRecords request.</summary>
/// <param name="LogStart">The new log start offset; -1 with a fault.</param>
internal readonly record struct DeleteOutcome(PartitionFault Fault, Offset LogStart)
{
    internal static DeleteOutcome Refused(PartitionFault fault) => new(fault, new Offset(-1));
}
