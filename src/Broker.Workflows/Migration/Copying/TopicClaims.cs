using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Migration.Copying;

/// <summary>Creates the target's topics as <c>migrate plan</c> describes them, and claims them for a copy.</summary>
internal sealed class TopicClaims(ClusterPair clusters, CopyRequests requests, long owner)
{
    /// <summary>Why a topic cannot be copied now, by its name.</summary>
    public Dictionary<string, string> Refusals { get; } = [];

    public async Task<List<CopiedTopic>> ClaimAsync(string[] names, ClusterRoutes source)
    {
        ClusterPair now = clusters.Reread() with { Selection = clusters.Selection.Only(names) };
        TargetSetup setup = await TargetSetup.ReadAsync(now, [ResourceKinds.Topics, ResourceKinds.Queues]);
        Dictionary<string, TopicState> sources = await now.Source.TopicsAsync();
        HashSet<string> planned = [.. setup.Sections.Values.SelectMany(each => each).Select(each => each.Name)];
        foreach (string name in names)
        {
            Refusals.Remove(name);
            if (!planned.Contains(name))
            {
                Refusals[name] = sources.GetValueOrDefault(name)?.Configs.Denial
                    ?? "it cannot be copied; 'broker migrate plan' gives the reason, and --exclude leaves it out";
            }
        }

        Dictionary<string, CopyState> earlier = await requests.ListAsync();
        await CreateAsync(setup, [.. planned.Except((await now.Target.TopicsAsync()).Keys)]);
        Dictionary<string, TopicState> targets = await clusters.Reread().Target.TopicsAsync();
        CopyState[] wanted =
        [
            .. from name in names.Except(Refusals.Keys)
               where targets.ContainsKey(name)
               select new CopyState(
                   name, targets[name].Id.Value, source.ClusterId, sources[name].Id.Value, owner,
                   SourceEpoch: source.EpochOf(name), Gaps: source.GapsOf(name)),
        ];
        foreach (CopyState each in wanted.Where(at => targets[at.Topic].Partitions > sources[at.Topic].Partitions))
            Refusals[each.Topic] = TooManyPartitions(targets[each.Topic].Partitions, sources[each.Topic].Partitions);
        await EachAsync([.. wanted.Select(each => each.Topic).Except(Refusals.Keys)], ClaimSomeAsync);

        // The target lists the gaps only of partitions that exist, and only a claimed topic may be given more.
        var small = wanted.Where(each => each.Gaps!.Any(gap => gap.Partition >= targets[each.Topic].Partitions));
        await EachAsync([.. small.Select(each => each.Topic).Except(Refusals.Keys)], async some =>
        {
            foreach (string name in some)
                await GrowAsync(name, sources[name].Partitions);
            await ClaimSomeAsync(some);
        });
        Dictionary<string, CopyState> copies = await requests.ListAsync();
        return
        [
            .. from each in wanted
               where !Refusals.ContainsKey(each.Topic) && copies.GetValueOrDefault(each.Topic)?.Id == each.Id
               select new CopiedTopic(
                   copies[each.Topic] with { Owner = owner }, requests, sources[each.Topic].Configs.IsQueue)
               {
                   IsResumed = earlier.ContainsKey(each.Topic),
               },
        ];

        async Task ClaimSomeAsync(HashSet<string> some)
        {
            var refusals = await requests.ChangeAsync(CopyAction.Claim, wanted.Where(at => some.Contains(at.Topic)));
            foreach ((string name, string refusal) in refusals)
                Refusals[name] = refusal;
        }
    }

    /// <summary>Finds what would keep the selected topics from being created or claimed. Changes nothing.</summary>
    public static async Task<Findings> PreviewAsync(ClusterPair clusters)
    {
        TargetSetup setup = await TargetSetup.ReadAsync(clusters, [ResourceKinds.Topics, ResourceKinds.Queues]);
        Dictionary<string, TopicState> targets = await clusters.Target.TopicsAsync();
        var copies = await new CopyRequests(clusters.Target.Client, clusters.Token).ListAsync();
        foreach (TopicState source in await clusters.TopicsAsync())
        {
            if (!targets.TryGetValue(source.Name, out TopicState? target) || copies.ContainsKey(source.Name))
                continue;
            var ends = await clusters.Target.Client.Partitions.ListOffsetsAsync(
                Enumerable.Range(0, target.Partitions).Select(index => new TopicPartition(source.Name, index)),
                StartPosition.Latest, token: clusters.Token);
            string? problem = ends.Values.Any(end => end.Value > 0) ? "it already has records in the target"
                : target.Partitions > source.Partitions ? TooManyPartitions(target.Partitions, source.Partitions)
                : null;
            if (problem is not null)
                setup.Findings.Problems.Add($"topic '{source.Name}': {problem}");
        }

        string missing = setup.ToYaml((_, each) => targets.ContainsKey(each.Name) ? null : each);
        await SetupPlan.CreateAsync(clusters.Target.Client, SetupFile.Parse("topics", missing), new(), clusters.Token);
        return setup.Findings;
    }

    public static string TooManyPartitions(int target, int source) => $"it has {target} partitions in the target, and "
        + $"{source} in the source; delete it in the target, or add partitions in the source";

    public async Task GrowAsync(string topic, int count)
    {
        CreatePartitionsRequest request = new() { TimeoutMs = 10_000 };
        request.Topics.Add(new() { Name = topic, Count = count, Assignments = null });
        var result = (await clusters.Target.Client.SendToControllerAsync(request, clusters.Token)).Results[0];

        // The target's metadata may have been older than an earlier request.
        if (result.ErrorCode is not (ErrorCode.None or ErrorCode.InvalidPartitions))
            throw new RequestException(result.ErrorCode, "cannot add partitions in the target", result.ErrorMessage);
    }

    private Task CreateAsync(TargetSetup setup, string[] missing) => EachAsync(missing, async some =>
    {
        SetupFile file =
            SetupFile.Parse("topics", setup.ToYaml((_, each) => some.Contains(each.Name) ? each : null));
        SetupPlan plan = await SetupPlan.CreateAsync(clusters.Target.Client, file, new(), clusters.Token);
        if (!await plan.ApplyAsync())
            throw new IOException($"cannot create a topic: {plan.Changes.First(each => each.Error is not null).Error}");
    });

    /// <summary>Runs a step on all topics at once. If that is refused, it finds those that are the cause.</summary>
    private async Task EachAsync(string[] names, Func<HashSet<string>, Task> step)
    {
        try
        {
            if (names is not [])
                await step([.. names]);
        }
        catch (Exception e) when (CopyObstacle.Of(e) is { IsProblem: true })
        {
            // The lines of a refused setup file start with its name and a line number.
            if (names is [var name])
            {
                Refusals[name] = e is not UsageException usage ? e.Message : string.Join(
                    ' ', usage.Lines.Except([Problems.NothingChanged]).Select(line => line.Split(": ", 2)[^1]));
            }

            foreach (string[] half in names.Length > 1 ? names.Chunk((names.Length + 1) / 2) : [])
                await EachAsync(half, step);
        }
    }
}
