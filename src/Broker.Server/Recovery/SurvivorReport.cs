using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Recovery;

/// <summary>A broker's response to a <see cref="RecoveryOrder"/>, from before it carries the order out.</summary>
/// <param name="Obstacle">Null if the broker serves, and the metadata and all partitions have leaders.</param>
internal sealed record SurvivorReport(BrokerId Broker, SurvivorState State, string? Obstacle)
{
    public static readonly PeerCall<RecoveryOrder, SurvivorReport> Call = new(
        PeerMethods.Recovery,
        new(order => RecoveryCodec.Encode(order), body => RecoveryCodec.DecodeOrder(body.ToArray())),
        new(report => RecoveryCodec.Encode(report), body => RecoveryCodec.DecodeReport(body.ToArray())));

    /// <summary>The position of a log that cannot be opened now. It counts as older than any other log.</summary>
    public static readonly ReplicaPosition Unopened = new(Term.Zero, new LogIndex(1), Term.Zero);

    /// <summary>Null, except for <see cref="RecoveryStep.ReadInventory"/>.</summary>
    public SurvivorInventory? Inventory { get; init; }

    /// <summary>The brokers in metadata.voters.</summary>
    public ImmutableArray<BrokerId> Configured { get; init; } = [];

    /// <summary>The brokers that this one has a connection with.</summary>
    public ImmutableArray<BrokerId> Connected { get; init; } = [];

    /// <summary>Addresses from the configuration and from announcements, which the metadata may lack.</summary>
    public ImmutableArray<PeerAddress> Addresses { get; init; } = [];

    /// <summary>What the operator should know about the metadata copy, or about the download from the backup.</summary>
    public ImmutableArray<string> Notes { get; init; } = [];

    public IEnumerable<ClusterImage> Images =>
        Inventory is null ? [] : [Inventory.Metadata.Image, Inventory.Copy.Image];

    public bool HasData => Inventory is { Replicas.Count: > 0 } || Images.Any(image => !image.ClusterId.IsEmpty);

    /// <summary>The brokers that the metadata, the configuration and the connections of this one show.</summary>
    public IEnumerable<BrokerId> Known => Images.SelectMany(image => image.Brokers.Keys)
        .Concat(Inventory?.Metadata.Voters ?? []).Concat(Configured).Concat(Connected).Append(Broker);
}
