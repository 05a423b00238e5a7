using System.Text.Json.Nodes;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Monitoring;

namespace Broker.HttpApi.Management;

internal static class QueueRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "queues queues/detailed queues/:vhost", ListAsync),
        new("GET", "queues/:vhost/:name", DescribeAsync),
        new("PUT", "queues/:vhost/:name", async call => call.End(await call.DeclareAsync(
            ExchangeOperations.DeclareQueue,
            RabbitJson.ToQueue(await call.ReadAsync(), call.Host!, call.Name, isDurable: false)))),
        new("DELETE", "queues/:vhost/:name", DeleteAsync),
        new("DELETE", "queues/:vhost/:name/contents", PurgeAsync),
    ];

    /// <summary>Adds the counts that RabbitMQ has for a queue, and for all of them together.</summary>
    public static JsonObject With(this JsonObject json, QueueDepth? depth) => depth is null
        ? json
        : json.With("messages", depth.Backlog)
            .With("messages_ready", depth.Ready).With("messages_unacknowledged", depth.Unacknowledged);

    private static async Task ListAsync(ManagementCall call)
    {
        IReadOnlyList<QueueDefinition> all = (await call.ListAsync(DefinitionKinds.Queues)).Queues;
        QueueDefinition[] queues = ResultList.Filter(call, all, each => each.Name);
        await ResultList.WriteAsync(call, queues, some => RendererAsync(call, some), all.Count);
    }

    private static async Task DescribeAsync(ManagementCall call)
    {
        QueueDefinition queue = await FindAsync(call);
        await call.RespondAsync((await RendererAsync(call, [queue]))(queue));
    }

    private static async Task<QueueDefinition> FindAsync(ManagementCall call) =>
        (await call.ListQueueAsync()).Queues.SingleOrDefault() ?? throw ManagementErrors.NotFound();

    private static async Task DeleteAsync(ManagementCall call)
    {
        if (ManagementCall.IsHidden(call.Name))
            throw ManagementErrors.NotFound();
        bool force = !call.Has("if-empty");
        if (!force || call.Has("if-unused"))
        {
            QueueDefinition queue = await FindAsync(call);
            QueueDepth depth = (await QueueSurvey.RunAsync(call.Api, [queue])).DepthOf(queue)
                ?? throw new ReplyException(ReplyCode.InternalError, "the queue is unavailable; try again");
            string subject = TopologyNames.OfQueue(queue.VirtualHost, queue.Name);
            if (call.Has("if-unused") && depth.Consumers > 0)
                throw ManagementErrors.Invalid($"{subject} in use");
            if (!force && depth.Ready > 0)
                throw ManagementErrors.Invalid($"{subject} not empty");
        }

        await call.DeleteAsync(ExchangeOperations.DeleteQueue, new(call.Name, call.Host!, force));
    }

    private static Task PurgeAsync(ManagementCall call) => call.Api.RunAsync(async caller =>
    {
        TopologySession session = await call.Api.Services.Topology.OpenForAdminAsync(caller, call.Host!);
        QueueDeclaration queue = await session.FindQueueAsync(call.Name, AclOperation.Read);
        QueueDirectory queues = call.Api.Services.Flow.Queues;
        await queues.PurgeAsync(caller with { IsAuthorized = true }, queues.DestinationOf(queue));
        call.End(isCreated: false);
    });

    private static async Task<Func<QueueDefinition, JsonObject>> RendererAsync(
        ManagementCall call, QueueDefinition[] queues)
    {
        bool hasCounts = !call.Has("disable_stats") || call.Has("enable_queue_totals");
        QueueSurvey survey = await QueueSurvey.RunAsync(call.Api, hasCounts ? queues : []);
        QueueStatistics? statistics = call.Has("disable_stats") ? null : new(call);
        return queue =>
        {
            QueueDepth? depth = survey.DepthOf(queue);
            JsonObject json = RabbitJson.Of(queue).With("type", RabbitJson.TypeOf(queue))
                .With("exclusive", queue.Exclusive).With(queue.AppliedPolicies)
                .With("effective_policy_definition", RabbitJson.Of(queue.AppliedPolicies?.Definition))
                .With("delivery_limit", DeliveryLimitOf(queue))
                .With("node", ClusterRoutes.NodeOf(survey.LeaderOf(queue)))
                .With("state", depth is null && hasCounts ? "down" : "running")
                .With(depth).With("consumers", depth?.Consumers);
            return statistics?.AddTo(json, queue, depth) ?? json;
        };
    }

    private static JsonNode? DeliveryLimitOf(QueueDefinition queue) => RabbitJson.TypeOf(queue) != "quorum" ? null
        : (queue.Settings?.FirstOrDefault(each => each.Name == "delivery-limit")?.Value.GetInt64()
            ?? QueueArguments.QuorumDeliveryLimit) is >= 0 and long limit ? limit
        : "unlimited";
}
