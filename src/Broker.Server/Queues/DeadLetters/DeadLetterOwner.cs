using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Security;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// The user who set a group's dead-letter topic. Dead letters are copied with that user's permissions, so the config
/// cannot move records that the user could not move with a client. A queue's own dead letters need no user.
/// </summary>
internal static class DeadLetterOwner
{
    /// <summary>No client has this address.</summary>
    private const string BrokerAddress = "broker";

    /// <summary>For a queue that is created on first use, whose user needs no ACLs on its dead letters.</summary>
    public static CallContext AsBroker(in CallContext call) => call with { ActsAsBroker = true, IsAuthorized = true };

    /// <summary>Whether the broker copies these dead letters as itself (docs/design/access-control.md).</summary>
    /// <param name="source">Null for any topic but the group's own.</param>
    public static bool IsExempt(string group, string? source, string target, ClusterImage image, Authorizer authorizer)
    {
        if (DeadLetterTopics.IsImplicit(group, target))
            return true;
        if (source != group)
            return false;

        // The name alone proves nothing: 'billing.dlq' may belong to another team than 'billing'. An owner is recorded
        // only after Write on the target was authorized.
        bool isOwn = image.FindQueue(group) is not null && target == QueueConfigs.DeadLetterTopicOf(group)
            && image.FindQueue(target) is null
            && (IsRecorded(group, image) || authorizer.HaveSameAcls(group, target));
        return isOwn || Of(group, image).Address == BrokerAddress;
    }

    /// <summary>Whether a queue's protection may extend to its dead-letter topic, by the owner's ACLs.</summary>
    public static bool MayProtect(string queue, string target, ClusterImage image, Authorizer authorizer) =>
        Of(queue, image) is var owner && (authorizer.Allows(owner, AclOperation.Alter, Resource.Topic(target))
            || authorizer.Allows(owner, AclOperation.Alter, Resource.Cluster));

    public static bool IsRecorded(string group, ClusterImage image) =>
        image.ConfigsOfGroup(group).ContainsKey(ShareConfigTable.DeadLetterOwner);

    /// <summary>What an owner needs.</summary>
    public static (AclOperation Operation, string Topic)[] Permissions(IEnumerable<string> sources, string target) =>
        [.. sources.Select(source => (AclOperation.Read, source)), (AclOperation.Write, target)];

    /// <summary>How to change the owner, as the end of a sentence.</summary>
    public static string Takeover(string group, string target) =>
        $"run `{Shell.Command($"broker queue configure {group} -c {ShareConfigTable.DeadLetterTopic}={target}")}` "
        + "as a user who may read the jobs and write to that topic";

    /// <summary>Adds the caller to config changes that touch the dead-letter topic.</summary>
    public static ImmutableArray<ConfigChange> Record(in CallContext call, ImmutableArray<ConfigChange> changes)
    {
        if (changes.FirstOrDefault(change => change.Name == ShareConfigTable.DeadLetterTopic) is not { } topic)
            return changes;

        return changes.Add(topic with { Name = ShareConfigTable.DeadLetterOwner, Value = Encode(call) });
    }

    public static CallContext Of(string group, ClusterImage image) => Decode(
        image.ConfigsOfGroup(group).GetValueOrDefault(ShareConfigTable.DeadLetterOwner)
        ?? "," + Principal.Anonymous.Name);

    public static string Encode(in CallContext call)
    {
        string address = call.ActsAsBroker ? BrokerAddress : call.Address;
        string[] fields = [address, call.Principal.Name, .. call.Principal.Roles];
        return string.Join(',', fields.Select(field => Uri.EscapeDataString(field)));
    }

    public static CallContext Decode(string stored)
    {
        string[] fields = [.. stored.Split(',').Select(field => Uri.UnescapeDataString(field))];
        return new CallContext(new Principal(fields[1]) { Roles = [.. fields[2..]] }, fields[0], "", "", default);
    }
}
