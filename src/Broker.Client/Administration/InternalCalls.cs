using Broker.Client.Access;
using Broker.Client.Exchanges;
using Broker.Client.Groups;
using Broker.Client.Queues;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Client;

/// <summary>
/// The calls that only the CLI and the test cluster make in an area that has a public interface. They are not members
/// of that interface, so that applications can implement and mock it.
/// </summary>
internal static class InternalCalls
{
    public static Task<IReadOnlyList<AccessDependency>> ListDependenciesAsync(
        this IAclClient acls, string? principal = null, CancellationToken token = default) =>
        ((AclClient)acls).ListDependenciesAsync(principal, token);

    public static Task<IReadOnlyList<ProtectionStatus>> ListAsync(
        this IProtectionClient protections, CancellationToken token = default) =>
        ((ProtectionClient)protections).ListAsync(token);

    public static Task<ChangeProtectionResponse> AddAsync(
        this IProtectionClient protections, Protection protection, bool validateOnly = false,
        CancellationToken token = default) =>
        ((ProtectionClient)protections).AddAsync(protection, validateOnly, token);

    public static Task<ChangeProtectionResponse> RemoveAsync(
        this IProtectionClient protections, Protection protection, CancellationToken token = default) =>
        ((ProtectionClient)protections).RemoveAsync(protection, token);

    public static Task<IReadOnlyList<ExchangeDefinition>> ListWithRatesAsync(
        this IExchangeClient exchanges, string? virtualHost = null, CancellationToken token = default) =>
        ((ExchangeClient)exchanges).ListWithRatesAsync(virtualHost, token);

    public static Task<MessageRoute> PublishAsync(
        this IExchangeClient exchanges, PublishRequest message, bool validateOnly = false,
        CancellationToken token = default) =>
        ((ExchangeClient)exchanges).PublishAsync(message, validateOnly, token);

    public static Task<ConsumerGroupDescription> DescribeConsumerGroupAsync(
        this IGroupClient groups, string group, CancellationToken token = default) =>
        ((GroupClient)groups).DescribeConsumerGroupAsync(group, token);

    public static Task<StreamsGroupDescription> DescribeStreamsGroupAsync(
        this IGroupClient groups, string group, CancellationToken token = default) =>
        ((GroupClient)groups).DescribeStreamsGroupAsync(group, token);

    public static Task<QueueUsage?> DescribeUsageAsync(
        this IQueueClient queues, string group, CancellationToken token = default) =>
        ((QueueClient)queues).DescribeUsageAsync(group, token);

    public static Task<IReadOnlyList<QueueReceiver>> ListConsumersAsync(
        this IQueueClient queues, string group, CancellationToken token = default) =>
        ((QueueClient)queues).ListConsumersAsync(group, token);

    public static Task<ReleaseJobsResponse> ReleaseAsync(
        this IQueueClient queues, string group, TimeSpan heldFor, CancellationToken token = default) =>
        ((QueueClient)queues).ReleaseAsync(group, heldFor, token);

    public static Task<PeekJobsResponse> PeekAsync(
        this IQueueClient queues, PeekJobsRequest request, CancellationToken token = default) =>
        ((QueueClient)queues).PeekAsync(request, token);

    public static Task<DeleteQueueResponse> DeleteWithResultAsync(
        this IQueueClient queues, string group, bool force, CancellationToken token) =>
        ((QueueClient)queues).DeleteWithResultAsync(group, force, token);
}
