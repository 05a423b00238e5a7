using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Statistics;
using Broker.Metadata;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Queues.Admin;
using Broker.Server.Security;

namespace Broker.HttpApi.Queues;

/// <summary>Searches, sorts and pages the broker's list of queues, and adds their rates.</summary>
internal static class QueueListing
{
    /// <summary>For each step of counting. A list must not wait for a failover.</summary>
    public static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Up to this many share groups are all described at once, so their order does not matter.</summary>
    private const int FewGroups = 8;

    public static async Task<GroupPage> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending, bool? usage)
    {
        var (all, unavailable) = await call.RunAsync(call.Admin.Queues.ListAsync);
        QueueRow[] rows = Array.FindAll(all, each => Paging.Matches(each.Id, search)
            || (each.Name is { Name: { } name, VirtualHost: { } host }
                && (Paging.Matches(name, search) || Paging.Matches(host, search))));
        Lazy<Dictionary<(string, JobStep), double>?> rates = new(() => RatesOf(call));

        // Only the sorted column is read for all queues, and the others for the page.
        (QueueRowCounter counter, CallContext counting) =
            (call.Admin.Queues.Counter, call.Context with { Timeout = CountTimeout });
        await (sort switch
        {
            "ready" or "in_flight" or "delayed" or "pending_dead_letters" =>
                counter.ReadMessagesAsync(counting, await LargestFirstAsync(call, rows)),
            "dead_letters" => counter.ReadDeadLettersAsync(counting, rows),
            "consumers" => counter.ReadConsumersAsync(
                counting, [.. rows.OrderByDescending(each => RateOf(each, JobStep.Delivered))]),
            _ => Task.CompletedTask,
        });
        Page<QueueRow> page = new Sorting<QueueRow>(sort, descending)
            .Text("name", each => each.Name.Name ?? each.Id)
            .Text("virtual_host", each => each.Name.VirtualHost)
            .Number("ready", each => each.Depth?.Ready).Number("in_flight", each => each.Depth?.Unacknowledged)
            .Number("delayed", each => each.Depth?.Delayed)
            .Number("pending_dead_letters", each => each.Depth?.PendingDeadLetters)
            .Number("dead_letters", each => each.DeadLetters).Number("consumers", each => each.Consumers)
            .Number("published", each => RateOf(each, JobStep.Published))
            .Number("delivered", each => RateOf(each, JobStep.Delivered))
            .Number("acknowledged", each => RateOf(each, JobStep.Accepted))
            .PageOf(rows, each => each.Id, after, limit);
        Func<string, LagStatus?> statusOf = _ => null;
        if (usage == true)
        {
            await counter.ReadAllAsync(counting, page.Items);
            statusOf = await GroupListing.StatusesAsync(call);
        }

        return GroupPage.Of(
            call,
            page.Select(each => GroupSummary.Of(each.Group) with
            {
                DeclaredAs = each.Name.Name is null ? null : DeclaredName.Of(each.Queue),
                QueueUsage = usage == true ? UsageOf(each) : null,
            }),
            unavailable);

        double? RateOf(QueueRow row, JobStep step) =>
            row is { IsDescribable: true, Queue.Owner: null } && rates.Value is { } known
            && (row.Store is null || call.Services.Authorizer.CanSeeTopic(call.Context, row.Id))
                ? Math.Round(known.GetValueOrDefault((row.Id, step)), 3)
                : null;

        QueueUsageInfo UsageOf(QueueRow row) => new(
            row.Depth?.Ready, row.Depth?.Unacknowledged, row.DeadLetters, row.Consumers, RateOf(row, JobStep.Published),
            RateOf(row, JobStep.Delivered), RateOf(row, JobStep.Accepted), row.Depth?.Delayed,
            row.Depth?.PendingDeadLetters, row.IsDescribable ? statusOf(row.Id) : null);
    }

    private static Dictionary<(string, JobStep), double>? RatesOf(ApiCall call) => call.Resolve<LagSampler>().Rates
        .Latest()?.Where(each => call.Services.Authorizer.CanSeeTopic(call.Context, each.Key.Topic))
        .AggregateBy(each => (each.Key.Group!, each.Key.Step), 0.0, (sum, each) => sum + each.Value).ToDictionary();

    /// <summary>Only a limited number of the groups that read ordinary topics is counted.</summary>
    private static async Task<QueueRow[]> LargestFirstAsync(ApiCall call, QueueRow[] rows)
    {
        if (rows.Count(each => each.Store is null) <= FewGroups)
            return rows;
        LagSurvey lags = await call.Resolve<ClusterActivity>().LagsAsync(call.Services, call.Token);
        var backlogs = lags.ByTopic.SelectMany(topic => topic).ToLookup(each => each.Group, each => each.Lag);
        return [.. rows.OrderByDescending(each => backlogs[each.Id].Sum())];
    }
}

/// <summary>The name by which AMQP 0-9-1 clients know a queue.</summary>
internal sealed record DeclaredName(string Name, string VirtualHost)
{
    [Description("The broker that holds a transient queue, which has no topic. Null for a replicated queue.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Owner { get; init; }

    /// <summary>Null if the queue was not declared.</summary>
    public static DeclaredName? Of(QueueImage queue) => queue.Declaration is { } declared
        ? new(declared.Name, declared.VirtualHost) { Owner = queue.Owner?.Value }
        : null;
}

internal sealed record QueueUsageInfo(
    [property: Description("Includes delayed jobs. Every value is null if it is unknown or hidden.")] long? Ready,
    long? InFlight,
    [property: Description("Those that were neither redriven nor received.")] long? DeadLetters,
    int? Consumers,
    double? PublishedPerSecond,
    double? DeliveredPerSecond,
    double? AcknowledgedPerSecond,
    [property: Description("The part of ready that waits for a time or for its delayed exchange.")] long? Delayed,
    [property: Description("They wait for their destination, and are not ready.")] long? PendingDeadLetters,
    LagStatus? LagStatus);
