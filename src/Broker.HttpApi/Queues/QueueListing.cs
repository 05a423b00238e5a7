using System.ComponentModel;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Statistics;
using Broker.Server.Routing.Requests;

namespace Broker.HttpApi.Queues;

/// <summary>Searches, sorts and pages share groups, and adds their declared names, counts and rates.</summary>
internal static class QueueListing
{
    public static async Task<GroupPage> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending, bool? usage)
    {
        var (all, unavailable) = await call.RunAsync(caller => call.Admin.Groups.ListAsync(caller));
        QueueRow[] rows =
        [
            .. from each in all
               where each.IsShare
               let declared = DeclaredName.Of(call, each.Id)
               where Paging.Matches(each.Id, search) || (declared is not null
                   && (Paging.Matches(declared.Name, search) || Paging.Matches(declared.VirtualHost, search)))
               select new QueueRow(each, declared),
        ];

        // Only the sorted column is read for all queues, and the others for the page.
        QueueCounts counts = new(call);
        await (sort switch
        {
            "ready" or "in_flight" => counts.ReadJobsAsync(rows),
            "dead_letters" => counts.ReadDeadLettersAsync(rows),
            "consumers" => counts.ReadConsumersAsync(rows),
            _ => Task.CompletedTask,
        });
        Page<QueueRow> page = new Sorting<QueueRow>(sort, descending)
            .Text("name", each => each.Declared?.Name ?? each.Group.Id)
            .Text("virtual_host", each => each.Declared?.VirtualHost)
            .Number("ready", each => each.Ready).Number("in_flight", each => each.InFlight)
            .Number("dead_letters", each => each.DeadLetters).Number("consumers", each => each.Consumers)
            .Number("published", each => counts.RateOf(each, JobStep.Published))
            .Number("delivered", each => counts.RateOf(each, JobStep.Delivered))
            .Number("acknowledged", each => counts.RateOf(each, JobStep.Accepted))
            .PageOf(rows, each => each.Group.Id, after, limit);
        if (usage == true)
            await counts.ReadAllAsync(page.Items);

        return GroupPage.Of(
            page.Select(each => GroupSummary.Of(each.Group) with
            {
                DeclaredAs = each.Declared,
                QueueUsage = usage == true ? UsageOf(each) : null,
            }),
            unavailable);

        QueueUsageInfo UsageOf(QueueRow row) => new(
            row.Ready, row.InFlight, row.DeadLetters, row.Consumers, counts.RateOf(row, JobStep.Published),
            counts.RateOf(row, JobStep.Delivered), counts.RateOf(row, JobStep.Accepted));
    }
}

/// <summary>A share group in a list. A count is null until it has been read.</summary>
internal sealed class QueueRow(CoordinatedGroup group, DeclaredName? declared)
{
    public CoordinatedGroup Group => group;

    public DeclaredName? Declared => declared;

    public long? Ready { get; set; }

    public long? InFlight { get; set; }

    public long? DeadLetters { get; set; }

    public int? Consumers { get; set; }

    /// <summary>The consumers that its leaders know, which leaves out unnamed HTTP workers.</summary>
    public int? Sessions { get; set; }
}

/// <summary>The name by which AMQP 0-9-1 clients know a queue.</summary>
internal sealed record DeclaredName(string Name, string VirtualHost)
{
    /// <summary>Null if the queue was not declared, or its topic is hidden from the caller.</summary>
    public static DeclaredName? Of(ApiCall call, string group) =>
        call.Services.Cluster.Image is var image && image.FindTopic(group) is { } topic
        && image.Topology.FindQueue(topic.Id) is { } queue && call.Services.Authorizer.CanSeeTopic(call.Context, group)
            ? new(queue.Name, queue.VirtualHost)
            : null;
}

internal sealed record QueueUsageInfo(
    [property: Description("Includes delayed jobs. Every value is null if it is unknown or hidden.")] long? Ready,
    long? InFlight,
    [property: Description("Those that were neither redriven nor received.")] long? DeadLetters,
    int? Consumers,
    double? PublishedPerSecond,
    double? DeliveredPerSecond,
    double? AcknowledgedPerSecond);
