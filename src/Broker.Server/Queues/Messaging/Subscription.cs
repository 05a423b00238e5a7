using System.Security.Cryptography;
using System.Text;
using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Queues.Messaging;

/// <summary>One consumer's use of a durable or shared subscription, which is a share group. Not thread-safe.</summary>
/// <param name="caller">Authorized for the group.</param>
internal sealed class Subscription(ICallerSession caller, ConsumerRegistry consumers, string group, bool isDurable)
{
    private bool _hasJoined;

    public string Group => group;

    public bool IsDurable => isDurable;

    /// <exception cref="AdminException">The subscription does not exist.</exception>
    public async Task<string> FindTopicAsync() => await FindTopicsAsync() is [var topic, ..]
        ? topic
        : throw new AdminException(ErrorCode.GroupIdNotFound, $"The durable subscription '{Group}' does not exist.");

    /// <param name="isShared">Other consumers may join, if they have the same topic and filter.</param>
    public Task JoinAsync(Destination topic, SubscriptionFilter filter, bool isShared) =>
        consumers.ChangeAsync(Group, others => JoinAsync(topic, filter, isShared, others));

    /// <param name="deletes">Whether the client unsubscribes. A non-durable one ends with its last consumer.</param>
    public async Task LeaveAsync(bool deletes)
    {
        if (_hasJoined)
            consumers.Detach(Group);
        if (!(IsDurable ? deletes : _hasJoined))
            return;

        await consumers.ChangeAsync(Group, others => others is null ? DeleteAsync()
            : !IsDurable ? Task.CompletedTask
            : throw new AdminException(ErrorCode.NonEmptyGroup, $"The subscription '{Group}' still has a consumer."));
    }

    private async Task JoinAsync(Destination topic, SubscriptionFilter filter, bool isShared, long? others)
    {
        long definition = isShared
            ? BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{topic.Name} {filter.Id}"))) | 1
            : 0;
        if (others is not null && (definition == 0 || definition != others))
        {
            throw new AdminException(
                ErrorCode.NonEmptyGroup,
                $"The subscription '{Group}' has a consumer, which is exclusive or has another topic or selector.");
        }

        // A non-durable subscription without consumers is left over from a broker that crashed.
        if (others is null && await FindTopicsAsync() is [_, ..] topics && !(IsDurable && topics.Contains(topic.Name)))
            await DeleteAsync();
        SubscriptionFilter? stored = IsDurable ? filter : null;
        AdminException.ThrowIfFailed(await Serial.Outside(() => caller.SubscribeAsync(topic, Group, stored)));
        consumers.Attach(Group, definition);
        _hasJoined = true;
    }

    private async Task<string[]> FindTopicsAsync()
    {
        (string[]? topics, RouteError? error) = await Serial.Outside(() => caller.FindSubscriptionAsync(Group));
        return topics ?? (error!.Code == ErrorCode.GroupIdNotFound ? [] : throw new AdminException(error));
    }

    private async Task DeleteAsync()
    {
        RouteError? error = await Serial.Outside(() => caller.UnsubscribeAsync(Group));
        AdminException.ThrowIfFailed(error?.Code == ErrorCode.GroupIdNotFound ? null : error);
    }
}
