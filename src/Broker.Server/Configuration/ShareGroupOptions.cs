using Broker.Metadata;
using Broker.Metadata.Exchanges;

namespace Broker.Server.Configuration;

/// <summary>The broker's defaults and limits for share groups.</summary>
internal sealed record ShareGroupOptions
{
    public QueueRules Defaults { get; init; } = new();

    /// <summary>The maximum number of members in one group.</summary>
    public int MaxSize { get; init; } = 200;

    /// <summary>The maximum number of share sessions on this broker.</summary>
    public int MaxSessions { get; init; } = 2_000;

    public IReadOnlyList<ShareConfigBounds> Bounds { get; init; } = [];

    /// <summary>Whether the broker's settings keep the default number of locks, and do not lower its bound.</summary>
    public bool HasDefaultLockLimits => Defaults.MaxRecordLocks == new QueueRules().MaxRecordLocks
        && BoundsOf(ShareConfigTable.MaxRecordLocks)?.Max is null or >= ShareSettings.DefaultMaxLocks;

    /// <summary>Parses the group's configs, so cache the result per image.</summary>
    public QueueRules For(string group, ClusterImage image) => For(image.GroupOf(group));

    /// <inheritdoc cref="For(string, ClusterImage)"/>
    public QueueRules For(QueueDeclaration queue, ClusterImage image) => For(image.QueueOf(queue));

    /// <summary>Parses the queue's configs, so cache the result per image.</summary>
    public QueueRules For(QueueImage queue) => queue.RulesWith(Defaults, Bounds);

    public ShareConfigBounds? BoundsOf(string config) => Bounds.FirstOrDefault(bounds => bounds.Config == config);
}
