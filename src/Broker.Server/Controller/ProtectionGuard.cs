using Broker.Metadata;
using Broker.Server.Security;

namespace Broker.Server.Controller;

/// <summary>Discards data of a topic without a metadata change. The audit log uses these names.</summary>
internal enum Removal
{
    DeleteRecords,
    PurgeJobs,
    AlterShareGroupOffsets,
    DeleteShareGroupOffsets,
}

/// <summary>
/// Refuses a <see cref="Removal"/> on the leader of a protected topic's partition. The metadata leader refuses all
/// other losses. The caller authorizes first. Thread-safe.
/// </summary>
internal sealed class ProtectionGuard(IClusterView cluster, ImageLease? lease, Authorizer authorizer, AuditLog audit)
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Null unless a protection forbids the removal.</summary>
    /// <param name="topic">For the state of a share group: the group, and the topic that has its name.</param>
    public static Refusal? Refuse(ClusterImage image, string topic, Removal removal) => removal switch
    {
        Removal.DeleteRecords => ProtectedNames.Refuse(image, topic, "its records cannot be deleted"),
        Removal.PurgeJobs or Removal.AlterShareGroupOffsets =>
            ProtectedNames.Refuse(image.GroupOf(topic).Protections, topic, "its jobs cannot be discarded"),

        // Without its state, the group of a queue could start after the unfinished jobs.
        Removal.DeleteShareGroupOffsets =>
            ProtectedNames.Refuse(image.FindQueue(topic)?.Protections ?? [], topic, "its state cannot be deleted"),
    };

    /// <summary>Like <see cref="Refuse"/>, on a current image. Pass the result to <see cref="Deny"/>.</summary>
    public async ValueTask<Refusal?> FindAsync(CallContext call, string topic, Removal removal)
    {
        ClusterImage image = await RefreshAsync(call);

        // A cutover sets the start offsets that the source has. Its user has Alter, and so could lift the protection.
        return Refuse(image, topic, removal) is not { } refusal
            || (removal == Removal.AlterShareGroupOffsets && image.RunningCopyOf(image.Topics[topic].Id) is not null
                && authorizer.DenialOfCopy(call, topic) is null)
                ? null
                : refusal;
    }

    /// <inheritdoc cref="ProtectionRights.MayOverride"/>
    public bool MayOverride(CallContext call, string topic) => authorizer.MayOverride(call, cluster.Image, topic);

    /// <summary>Reviews a deletion before its first step, as a command and not as an expiry.</summary>
    public async ValueTask<Refusal?> CheckDeletionAsync(CallContext call, string action, TopicImage topic) =>
        await RefreshAsync(call) is var image && image.FindTopic(topic.Id) is not null
        && MetadataReview.Refuse(image, [new TopicDeleted(topic.Id)], ReviewContext.OfCommand) is { } refusal
            ? Deny(call, action, topic.Name, refusal)
            : null;

    /// <summary>Audits a refusal, and returns it without the names that the caller may not describe.</summary>
    /// <param name="action">The operation's name in the audit log.</param>
    public Refusal Deny(CallContext call, string action, string topic, Refusal refusal)
    {
        audit.Denied(call, action, $"{Resource.Topic(topic)}");
        return authorizer.Redact(call, refusal);
    }

    /// <summary>A new protection is reported only once every broker has applied it, or has lost its lease.</summary>
    private async ValueTask<ClusterImage> RefreshAsync(CallContext call)
    {
        if (lease is { IsHeld: false } && !cluster.MayMissChanges)
            await cluster.BarrierAsync(RefreshTimeout, call.Cancellation);
        return cluster.Image;
    }
}
