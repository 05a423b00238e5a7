namespace Broker.Model.Balancing;

/// <summary>The goal of a move. The lower-case names appear in the API and as metric labels.</summary>
internal enum MoveReason
{
    Drain,
    Disk,
    Rack,
    Replicas,
    Bytes,
    Leaders,
    Traffic,
}
