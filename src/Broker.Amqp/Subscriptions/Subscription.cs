using System.Security.Cryptography;
using System.Text;
using Broker.Amqp.Connections;
using Broker.Amqp.Links;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Routing;

namespace Broker.Amqp.Subscriptions;

/// <summary>One link's use of a durable or shared subscription, which is a share group.</summary>
internal sealed class Subscription
{
    private readonly ICallerSession _caller;
    private readonly SubscriptionClaims _claims;
    private bool _hasJoined;

    /// <param name="linkName">The subscription's name, to which JMS clients append '|' and more.</param>
    /// <param name="isGlobal">The name is not scoped by the container id.</param>
    /// <exception cref="AmqpFault">The name is too long, or the caller may not use the group.</exception>
    public Subscription(Link link, string linkName, bool isDurable, bool isGlobal)
    {
        (_caller, _claims, IsDurable) = (link.Caller, link.Connection.Services.Claims, isDurable);
        string name = linkName.Split('|')[0];
        if (name.Length is 0 or > Connection.MaxNameLength)
        {
            throw new AmqpFault(
                AmqpFault.InvalidField, $"A subscription's name has 1 to {Connection.MaxNameLength} characters.");
        }

        // A name cannot contain the separator, so different subscriptions never share a group.
        Group = (isDurable ? SubscriptionConfigs.DurablePrefix : "amqp-volatile.")
            + (isGlobal ? name : $"{link.Connection.ContainerId}|{name}");
        AmqpFault.ThrowIf(_caller.AuthorizeGroup(Group));
    }

    public string Group { get; }

    public bool IsDurable { get; }

    /// <exception cref="AmqpFault">The subscription does not exist.</exception>
    public async Task<string> FindTopicAsync() => await FindTopicsAsync() is [var topic, ..]
        ? topic
        : throw new AmqpFault(AmqpFault.NotFound, $"The durable subscription '{Group}' does not exist.");

    /// <param name="isShared">Other consumers may join, if they have the same topic and filter.</param>
    public Task JoinAsync(Destination topic, MessageFilter filter, bool isShared) =>
        _claims.ChangeAsync(Group, others => JoinAsync(topic, filter, isShared, others));

    /// <param name="deletes">Whether the client unsubscribes. A non-durable one ends with its last consumer.</param>
    public async Task LeaveAsync(bool deletes)
    {
        if (_hasJoined)
            _claims.Detach(Group);
        if (!(IsDurable ? deletes : _hasJoined))
            return;

        await _claims.ChangeAsync(Group, others => others is null ? DeleteAsync()
            : !IsDurable ? Task.CompletedTask
            : throw new AmqpFault(AmqpFault.ResourceLocked, $"The subscription '{Group}' still has a consumer."));
    }

    private async Task JoinAsync(Destination topic, MessageFilter filter, bool isShared, long? others)
    {
        long definition = isShared
            ? BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{topic.Name} {filter.Text}"))) | 1
            : 0;
        if (others is not null && (definition == 0 || definition != others))
        {
            throw new AmqpFault(
                AmqpFault.ResourceLocked,
                $"The subscription '{Group}' has a consumer, which is exclusive or has another topic or selector.");
        }

        // A non-durable subscription without consumers is left over from a broker that crashed.
        if (others is null && await FindTopicsAsync() is [_, ..] topics && !(IsDurable && topics.Contains(topic.Name)))
            await DeleteAsync();
        SubscriptionFilter? stored = IsDurable ? new(filter.Text, filter.SelectorText) : null;
        AmqpFault.ThrowIf(await Serial.Outside(() => _caller.SubscribeAsync(topic, Group, stored)));
        _claims.Attach(Group, definition);
        _hasJoined = true;
    }

    private async Task<string[]> FindTopicsAsync()
    {
        (string[]? topics, RouteError? error) = await Serial.Outside(() => _caller.FindSubscriptionAsync(Group));
        return topics ?? (error!.Code == ErrorCode.GroupIdNotFound ? [] : throw AmqpFault.Of(error));
    }

    private async Task DeleteAsync()
    {
        RouteError? error = await Serial.Outside(() => _caller.UnsubscribeAsync(Group));
        AmqpFault.ThrowIf(error?.Code == ErrorCode.GroupIdNotFound ? null : error);
    }
}
