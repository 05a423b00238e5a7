namespace Broker.Server.Groups.Streams;

/// <summary>The fields that only StreamsGroupHeartbeat has. A null field is unchanged since the last one.</summary>
internal sealed record StreamsHeartbeat
{
    /// <summary>Set if the member joins.</summary>
    public Topology? Topology { get; init; }

    public string? ProcessId { get; init; }

    public UserEndpoint? Endpoint { get; init; }

    public IReadOnlyList<(string Key, string Value)>? Tags { get; init; }

    public int EndpointEpoch { get; init; }

    public bool RequestsShutdown { get; init; }

    public StreamsProcess Change(StreamsProcess? known) => new(
        ProcessId ?? known?.Id ?? "",
        Topology?.Epoch ?? known?.TopologyEpoch ?? 0,
        Endpoint ?? known?.Endpoint,
        Tags ?? known?.Tags ?? []);
}
