namespace Broker.Server.Groups.Streams;

/// <summary>The stored state of a streams group besides its topology and members.</summary>
/// <param name="StandbyReplicas">The config of the current group epoch.</param>
/// <param name="EndpointEpoch">Incremented when the partitions of any endpoint may have changed.</param>
/// <param name="ShutdownRequester">The first member that requested a shutdown, until the group is empty.</param>
internal readonly record struct StreamsState(int StandbyReplicas, int EndpointEpoch, string? ShutdownRequester)
{
    /// <summary>The group type and protocol type of a streams group.</summary>
    public const string Type = "streams";
}
