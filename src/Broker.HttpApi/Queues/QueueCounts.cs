using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Management;
using Broker.HttpApi.Statistics;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Monitoring;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.HttpApi.Queues;

/// <summary>
/// Reads the counts of many share groups for one request. What the leaders report in bulk is read for all of them. The
/// rest takes calls for each group, so it is limited in number and time, and goes to the largest groups first.
/// </summary>
internal sealed class QueueCounts(ApiCall call)
{
    private const int MaxDescribed = 1000;
    private const int ConcurrentCalls = 8;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly ClusterImage _image = call.Services.Cluster.Image;
    private readonly HashSet<QueueRow> _withJobs = [];
    private readonly HashSet<QueueRow> _withConsumers = [];
    private readonly Lazy<Dictionary<(string, JobStep), double>?> _rates = new(() => call.Resolve<LagSampler>().Rates
        .Latest()?.Where(each => call.Services.Authorizer.CanSeeTopic(call.Context, each.Key.Topic))
        .AggregateBy(each => (each.Key.Group!, each.Key.Step), 0.0, (sum, each) => sum + each.Value).ToDictionary());

    public double? RateOf(QueueRow row, JobStep step) =>
        _rates.Value is { } rates && CanDescribe(row) && (QueueOf(row) is null || CanSee(row.Group.Id))
            ? Math.Round(rates.GetValueOrDefault((row.Group.Id, step)), 3)
            : null;

    /// <summary>Keeps the values by which the rows were sorted.</summary>
    public Task ReadAllAsync(IReadOnlyList<QueueRow> rows) => Task.WhenAll(
        ReadJobsAndConsumersAsync(rows), ReadDeadLettersAsync(rows.Where(each => each.DeadLetters is null)));

    public async Task ReadJobsAsync(IEnumerable<QueueRow> rows)
    {
        QueueRow[] missing = [.. rows.Where(each => CanDescribe(each) && !_withJobs.Contains(each))];
        await SurveyAsync(missing);
        QueueRow[] others = Array.FindAll(missing, each => !IsSurveyed(each));
        if (others.Length > ConcurrentCalls)
        {
            LagSurvey lags = await call.Resolve<ClusterActivity>().LagsAsync(call.Services, call.Token);
            var backlogs = lags.ByTopic.SelectMany(topic => topic).ToLookup(each => each.Group, each => each.Lag);
            others = [.. others.OrderByDescending(each => backlogs[each.Group.Id].Sum())];
        }

        await DescribeAsync(others, DescribeJobsAsync);
        _withJobs.UnionWith(others.Where(each => each.Ready is not null));
    }

    public async Task ReadConsumersAsync(IEnumerable<QueueRow> rows)
    {
        QueueRow[] missing = [.. rows.Where(each => CanDescribe(each) && !_withConsumers.Contains(each))];
        await SurveyAsync(missing);
        Dictionary<string, int> members = await call.RunAsync(
            caller => call.Admin.Groups.CountMembersAsync(caller, missing.Select(each => each.Group)));
        QueueRow[] known = Array.FindAll(missing, each => members.ContainsKey(each.Group.Id));
        await DescribeAsync(
            known.OrderByDescending(each => (each.Sessions, each.InFlight, RateOf(each, JobStep.Delivered))),
            async (caller, row) => row.Consumers = QueueReceiver.Count(
                members[row.Group.Id],
                await call.Services.Consumers.FindAsync(row.Group.Id).WaitAsync(caller.Cancellation)));
        _withConsumers.UnionWith(known.Where(each => each.Consumers is not null));
        foreach (QueueRow row in known)
            row.Consumers ??= Math.Max(members[row.Group.Id], row.Sessions ?? 0);
    }

    /// <summary>An empty dead-letter topic needs no call for its group.</summary>
    public async Task ReadDeadLettersAsync(IEnumerable<QueueRow> rows)
    {
        (QueueRow Row, PartitionId[] Partitions)[] letters =
        [
            .. from row in rows
               let name = call.Services.Options.Groups.Share.For(row.Group.Id, _image).DeadLetterTopic
               where name is not null && CanDescribe(row) && CanSee(name)
               select (row, PartitionsOf(_image.FindTopic(name))),
        ];
        Dictionary<PartitionId, long> sizes = await SizesAsync(letters.SelectMany(each => each.Partitions).Distinct());
        List<(QueueRow Row, long Size)> filled = [];
        foreach ((QueueRow row, PartitionId[] partitions) in letters.Where(e => e.Partitions.All(sizes.ContainsKey)))
        {
            if (partitions.Sum(id => sizes[id]) is > 0 and long size)
                filled.Add((row, size));
            else
                row.DeadLetters = 0;
        }

        await DescribeAsync(
            filled.OrderByDescending(each => each.Size).Select(each => each.Row),
            async (caller, row) => row.DeadLetters =
                (await call.Services.Admin.RunAsync(caller, QueueOperations.DescribeUsage, new(row.Group.Id)))
                .DeadLetters);

        static PartitionId[] PartitionsOf(TopicImage? topic) =>
            [.. Enumerable.Range(0, topic?.Partitions.Count ?? 0).Select(index => new PartitionId(topic!.Id, index))];
    }

    private async Task ReadJobsAndConsumersAsync(IReadOnlyList<QueueRow> rows)
    {
        await ReadJobsAsync(rows);
        await ReadConsumersAsync(rows);
    }

    private bool CanDescribe(QueueRow row) => GroupListing.CanDescribe(call, row.Group);

    private bool CanSee(string topic) => call.Services.Authorizer.CanSeeTopic(call.Context, topic);

    private TopicImage? QueueOf(QueueRow row) =>
        _image.FindTopic(row.Group.Id) is { Settings.IsQueue: true } topic ? topic : null;

    /// <summary>Leaders report only the group that owns a queue's topic.</summary>
    private bool IsSurveyed(QueueRow row) => _image.Level >= FeatureLevel.Policies && QueueOf(row) is not null;

    private async Task SurveyAsync(IEnumerable<QueueRow> rows)
    {
        QueueRow[] queues = [.. rows.Where(each => IsSurveyed(each) && _withJobs.Add(each) && CanSee(each.Group.Id))];
        QueueSurvey survey = await QueueSurvey.RunAsync(call, queues.Select(each => QueueOf(each)!.Id));
        foreach (QueueRow row in queues)
        {
            QueueDepth? depth = survey.DepthOf(QueueOf(row)!.Id);
            (row.Ready, row.InFlight, row.Sessions) = (depth?.Ready, depth?.Unacknowledged, depth?.Consumers);
        }
    }

    private async Task DescribeJobsAsync(CallContext caller, QueueRow row)
    {
        var (_, partitions) = await call.Admin.Groups.DescribeShareAsync(caller, row.Group.Id);
        if (partitions.Any(each => each.Error is not null))
            return;
        row.InFlight = partitions.Sum(each => each.InFlight);
        row.Ready = partitions.Sum(
            each => Math.Max(0, (each.Backlog ?? 0) - (each.InFlight ?? 0) - each.PendingDeadLetters));
    }

    /// <summary>The number of records in each partition whose leader responds.</summary>
    private async Task<Dictionary<PartitionId, long>> SizesAsync(IEnumerable<PartitionId> partitions)
    {
        var cluster = call.Services.Cluster;
        OffsetRanges ranges = call.Services.Ranges;
        var reports = await Task.WhenAll(
            from id in partitions
            group id by cluster.LeaderOf(_image.FindTopic(id.Topic)!, id.Index).Leader into led
            where cluster.IsAlive(led.Key)
            select ranges.ReadAsync(led.Key, led));
        return reports.SelectMany(each => each).ToDictionary(each => each.Key, each => each.Value.LagOf(0));
    }

    /// <summary>A failure leaves the row's count unknown. The queue's own page explains it.</summary>
    private Task<bool> DescribeAsync(IEnumerable<QueueRow> rows, Func<CallContext, QueueRow, Task> describe) =>
        call.RunAsync(async caller =>
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
            timeout.CancelAfter(Timeout);
            ParallelOptions options = new()
            {
                MaxDegreeOfParallelism = ConcurrentCalls,
                CancellationToken = timeout.Token,
            };
            try
            {
                await Parallel.ForEachAsync(rows.Take(MaxDescribed), options, async (row, token) =>
                {
                    try
                    {
                        await describe(caller with { Timeout = Timeout, Cancellation = token }, row);
                    }
                    catch (AdminException)
                    {
                        // The other queues are still counted.
                    }
                });
                return true;
            }
            catch (OperationCanceledException) when (!call.Token.IsCancellationRequested)
            {
                return false;
            }
        });
}
