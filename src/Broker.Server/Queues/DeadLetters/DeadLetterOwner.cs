using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Server.Security;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// The user who set a group's dead-letter topic. Dead letters are copied with that user's permissions, so the config
/// cannot move records that the user could not move with a client.
/// </summary>
internal static class DeadLetterOwner
{
    /// <summary>No client has this address.</summary>
    private const string BrokerAddress = "broker";

    /// <summary>For a queue that is created on first use, whose user needs no ACLs on its dead letters.</summary>
    public static CallContext AsBroker(in CallContext call) => call with { ActsAsBroker = true, IsAuthorized = true };

    public static bool IsBroker(in CallContext owner) => owner.Address == BrokerAddress;

    /// <summary>Adds the caller to config changes that touch the dead-letter topic.</summary>
    public static ImmutableArray<ConfigChange> Record(in CallContext call, ImmutableArray<ConfigChange> changes)
    {
        if (changes.FirstOrDefault(change => change.Name == ShareConfigTable.DeadLetterTopic) is not { } topic)
            return changes;

        string address = call.ActsAsBroker ? BrokerAddress : call.Address;
        string[] fields = [address, call.Principal.Name, .. call.Principal.Roles];
        string owner = string.Join(',', fields.Select(field => Uri.EscapeDataString(field)));
        return changes.Add(topic with { Name = ShareConfigTable.DeadLetterOwner, Value = owner });
    }

    public static CallContext Of(string group, ClusterImage image)
    {
        string stored = image.ConfigsOfGroup(group).TryGetValue(ShareConfigTable.DeadLetterOwner, out string? text)
            ? text
            : "," + Principal.Anonymous.Name;
        string[] fields = [.. stored.Split(',').Select(field => Uri.UnescapeDataString(field))];
        return new CallContext(new Principal(fields[1]) { Roles = [.. fields[2..]] }, fields[0], "", "", default);
    }
}
