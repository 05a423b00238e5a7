using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Protecting;

/// <summary>
/// Refuses the operations that discard records or jobs of a protected topic without a metadata change. The metadata
/// leader refuses the others. The caller authorizes first. Thread-safe.
/// </summary>
internal sealed class ProtectionGuard(IClusterView cluster, ImageLease? lease, Authorizer authorizer, AuditLog audit)
{
    public const string KeepsRecords = "its records cannot be deleted";
    public const string KeepsJobs = "its jobs cannot be discarded";

    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the error, which it has audited, or null if the topic is not protected.</summary>
    /// <param name="action">The operation's name in the audit log.</param>
    /// <param name="consequence">See <see cref="ProtectedNames.Refuse"/>.</param>
    public ValueTask<(ErrorCode Code, string? Message)?> CheckAsync(
        CallContext call, string action, string topic, string consequence) =>
        CheckAsync(call, action, topic, image => ProtectedNames.Refuse(image, topic, consequence));

    /// <summary>Reviews a deletion before its first step, as a command and not as an expiry.</summary>
    public ValueTask<(ErrorCode Code, string? Message)?> CheckDeletionAsync(
        CallContext call, string action, TopicImage topic) => CheckAsync(call, action, topic.Name, image =>
            image.FindTopic(topic.Id) is null ? null : MetadataReview.Refuse(
                image with { QueueDeletions = image.QueueDeletions.Remove(topic.Name) }, [new TopicDeleted(topic.Id)],
                ReviewContext.BuiltIn));

    /// <summary>For a share group. Only that of a queue or dead-letter topic decides which records are kept.</summary>
    public async ValueTask<(ErrorCode Code, string? Message)?> CheckJobsAsync(
        CallContext call, string action, string group) =>
        ProtectedNames.HasJobs(cluster.Image, group) ? await CheckAsync(call, action, group, KeepsJobs) : null;

    private async ValueTask<(ErrorCode Code, string? Message)?> CheckAsync(
        CallContext call, string action, string topic, Func<ClusterImage, Refusal?> refuse)
    {
        // A new protection is reported only once every broker has applied it, or has lost its lease.
        if (lease is { IsHeld: false } && !cluster.MayMissChanges)
            await cluster.BarrierAsync(RefreshTimeout, call.Cancellation);
        if (refuse(cluster.Image) is not { } refusal)
            return null;
        audit.Denied(call, action, $"{Resource.Topic(topic)}");
        return (ErrorCode.PolicyViolation, authorizer.Redact(call, refusal.Message));
    }
}
