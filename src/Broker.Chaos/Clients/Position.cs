namespace Broker.Chaos.Clients;

/// <summary>Where a reader begins that has no offset, as Kafka numbers it.</summary>
internal static class Position
{
    /// <summary>Behind the last record.</summary>
    public const long End = -1;

    /// <summary>The first record.</summary>
    public const long Beginning = -2;
}
