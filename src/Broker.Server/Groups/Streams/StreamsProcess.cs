namespace Broker.Server.Groups.Streams;

/// <summary>The instance of a Kafka Streams application in which a member is one thread.</summary>
internal sealed record StreamsProcess(
    string Id, int TopologyEpoch, UserEndpoint? Endpoint, IReadOnlyList<(string Key, string Value)> Tags)
{
    public bool Equals(StreamsProcess? other) => other is not null && Id == other.Id
        && TopologyEpoch == other.TopologyEpoch && Endpoint == other.Endpoint && Tags.SequenceEqual(other.Tags);

    public override int GetHashCode() => Tags.Count;
}

/// <summary>Where an instance serves interactive queries. Brokers never connect to it.</summary>
internal sealed record UserEndpoint(string Host, ushort Port);
