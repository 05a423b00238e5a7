namespace Broker.Server.Routing.Operations;

/// <summary>The numbers are part of the peer protocol.</summary>
internal enum CallKind : sbyte
{
    Produce = 1,
    DeadLetters = 2,
    ListOffsets = 3,
    Read = 4,
    Browse = 5,
    Receive = 6,
    Subscribe = 7,
    Acknowledge = 8,
    ReleaseLocks = 9,
    InitTransaction = 10,
    EndTransaction = 11,
    DescribeGroup = 12,
    DeleteGroup = 13,
    AppendSchemas = 14,
    ClaimLocks = 20,
    Count = 21,
    Detach = 22,
    TransientAppend = 23,
    Transient = 24,
}
