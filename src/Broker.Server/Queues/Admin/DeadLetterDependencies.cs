using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Health;
using Broker.Server.Health;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;

namespace Broker.Server.Queues.Admin;

/// <summary>The groups of one image whose dead letters depend on a user's ACLs.</summary>
/// <param name="call">Has Describe on the cluster, which shows the ids of all groups.</param>
internal sealed class DeadLetterDependencies(CallContext call, ClusterImage image, Authorizer authorizer)
{
    private const int MaxWarnings = 10;

    public IEnumerable<string> Groups() => !authorizer.IsEnabled ? [] : image.GroupConfigs.Keys
        .Union(image.ReplicatedQueues.Select(queue => queue.Name))
        .Where(group => image.GroupOf(group).DeadLetterTopic is { } target && target != group
            && !DeadLetterOwner.IsExempt(group, image.FindQueue(group)?.Name, target, image, authorizer));

    /// <param name="sources">The topics of a group that is not a queue; null if they are unknown.</param>
    public AccessDependency Describe(string group, string[]? sources)
    {
        CallContext owner = DeadLetterOwner.Of(group, image);
        QueueImage queue = image.GroupOf(group);
        string target = queue.DeadLetterTopic ?? "";
        var needed =
            DeadLetterOwner.Permissions(queue.Kind.OwnsTopic ? [group] : sources?.Except([target]) ?? [], target);
        var missing =
            Array.FindAll(needed, each => !authorizer.Allows(owner, each.Operation, Resource.Topic(each.Topic)));
        string state = missing is [] ? $"are copied as {owner.Principal}, who needs {Format(needed)}"
            : DeadLetterOwner.IsRecorded(group, image)
                ? $"cannot be written: they are copied as {owner.Principal}, who lacks {Format(missing)}"
            : "cannot be written: no user has set their topic";
        string takeover = DeadLetterOwner.Takeover(group, authorizer.CanSeeTopic(call, target) ? target : "TOPIC");
        string shown = string.Concat(group.Select(c => char.IsControl(c) ? '?' : c));
        return new(
            $"{owner.Principal}", group, missing.Length > 0, $"the dead letters of '{shown}' {state}",
            $"To take them over, {takeover}");
    }

    /// <summary>Warns before the first job is stuck. It uses only the image, so that it works in an outage.</summary>
    public IEnumerable<Finding> Warnings() => Groups().Select(group => Describe(group, null))
        .Where(each => each.IsDenied).Take(MaxWarnings).Select(WarningOf);

    private Finding WarningOf(AccessDependency denied)
    {
        Affected source = new(image.FindQueue(denied.Group) is null ? Affected.Group : Affected.Queue, denied.Group);
        const string Runbook = "See `broker runbook dead_letters_denied`";
        var hidden = new Finding(
            FindingSeverity.Warning, "the dead letters of a group that you may not describe cannot be written", Runbook,
            ". ", Condition: "dead_letters_denied");
        return !authorizer.CanSee(call, source) ? hidden : hidden with
        {
            Cause = denied.Description,
            Remedy = $"{denied.Remedy.TrimEnd('.')}. {Runbook}",
            Resources = [source.ToResource()],
        };
    }

    private string Format((AclOperation Operation, string Topic)[] permissions) => string.Join(
        " and ",
        permissions.Select(each => authorizer.CanSeeTopic(call, each.Topic)
            ? $"{each.Operation} on {Resource.Topic(each.Topic)}"
            : $"{each.Operation} on a topic that you may not describe").Distinct());
}
