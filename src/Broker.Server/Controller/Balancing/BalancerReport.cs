using Broker.Model;

namespace Broker.Server.Controller.Balancing;

/// <summary>The balancer's status, as the metadata leader returns it to any broker.</summary>
/// <param name="Planned">The first moves of the plan, which has <paramref name="PlannedMoves"/> in total.</param>
internal sealed record BalancerReport(
    BalancerActivity State,
    string Message,
    BrokerLoadReport[] Brokers,
    MoveReport[] Running,
    MoveReport[] Planned,
    MoveReport[] Recent,
    int PlannedMoves,
    long PlannedBytes,
    int PinnedPartitions);

/// <summary>Peers exchange the numbers. Clients and metrics see the names.</summary>
internal enum BalancerActivity
{
    Disabled,
    Paused,
    Balanced,
    Waiting,
    Moving,
    Stuck,
}

internal sealed record BrokerLoadReport(
    BrokerId Broker, int Replicas, int Leaders, long Bytes, long BytesPerSecond, double DiskUsed);

internal sealed record MoveReport(
    string Topic, int Partition, BrokerId[] From, BrokerId[] To, long Bytes, string Reason, string Explanation);
