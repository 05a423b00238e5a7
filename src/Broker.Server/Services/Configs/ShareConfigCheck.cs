using System.Globalization;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Security;

namespace Broker.Server.Services.Configs;

/// <summary>The checks of share group configs that depend on the caller or on this broker's settings.</summary>
internal static class ShareConfigCheck
{
    /// <summary>
    /// Making a topic a queue changes the defaults of the group that has its name, and an expiry deletes the queue.
    /// </summary>
    public static (ErrorCode, string?)? OfTopic(
        in CallContext call, string topic, IEnumerable<KeyValuePair<string, string?>> configs, Authorizer authorizer) =>
        configs.Any(each => each.Key == QueueConfigs.UnusedExpiryMs && each.Value?.Trim() is not (null or "-1"))
            ? DeletionDenial(call, topic, authorizer)
        : configs.Any(each => each.Key == QueueConfigs.IsQueue && bool.TryParse(each.Value, out bool isSet) && isSet)
            ? authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Group(topic))
        : null;

    /// <returns>Null if the changes may go to the controller, which validates their syntax.</returns>
    public static (ErrorCode, string?)? Of(
        in CallContext call, ConfigResource group, ShareGroupOptions options, ClusterImage image, Authorizer authorizer)
    {
        if (group.Changes.Any(change => change.Name == ShareConfigTable.DeadLetterOwner))
            return (ErrorCode.InvalidConfig, $"Only the broker can change '{ShareConfigTable.DeadLetterOwner}'.");

        foreach (ConfigChange change in group.Changes.Where(change => change.Operation == ConfigOperation.Set))
        {
            if (change.Name == SubscriptionConfigs.Selector && !call.IsAuthorized)
                return (ErrorCode.InvalidConfig, $"Only attaching the subscription can set '{change.Name}'.");

            string value = change.Value!.Trim();
            if (options.BoundsOf(change.Name) is { } bounds
                && (change.Name, value) != (ShareConfigTable.MaxRecordLocks, ShareConfigTable.LocksByMemory)
                && long.TryParse(value, CultureInfo.InvariantCulture, out long number)
                && (number < bounds.Min || number > bounds.Max))
            {
                return (ErrorCode.InvalidConfig, $"Group config '{change.Name}' is {number}; it must be from "
                    + $"{bounds.Min} ({bounds.MinKey}) to {bounds.Max} ({bounds.MaxKey}).");
            }

            if (change.Name != ShareConfigTable.DeadLetterTopic || TopicNames.Check(value) is not null)
                continue;

            // The broker writes dead letters on behalf of the user who configured the topic.
            if (authorizer.Denial(call, AclOperation.Write, Resource.Topic(value)) is { } denial)
                return denial;
            if (value == group.Name && image.FindQueue(value) is not null)
                return (ErrorCode.InvalidConfig, "A queue would delete dead letters in its own topic; name another.");
            if (image.FindTopic(value) is null)
                return (ErrorCode.InvalidConfig, $"Dead-letter topic '{value}' does not exist; create it first.");
        }

        return null;
    }

    private static (ErrorCode, string?)? DeletionDenial(in CallContext call, string queue, Authorizer authorizer)
    {
        (ErrorCode Code, string? Message)? denial =
            authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Group(queue))
            ?? authorizer.Denial(call, AclOperation.Delete, Resource.Group(queue));
        if (!authorizer.Allows(call, AclOperation.Delete, Resource.Cluster))
        {
            denial ??= authorizer.Denial(call, AclOperation.Delete, Resource.Topic(queue))
                ?? authorizer.Denial(call, AclOperation.Delete, Resource.Topic(QueueConfigs.DeadLetterTopicOf(queue)));
        }

        return denial is { } found
            ? (found.Code, $"{QueueConfigs.UnusedExpiryMs} needs the permissions to delete the queue and its "
                + $"dead-letter topic. {found.Message}")
            : null;
    }
}
