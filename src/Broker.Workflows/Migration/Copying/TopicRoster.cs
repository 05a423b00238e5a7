using System.Collections.Concurrent;
using Broker.Client;
using Broker.Protocol.Admin.Copying;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// The topics of one run of the copy. It claims new ones, adds partitions, and notices those that are cut over,
/// cancelled or taken over. One caller changes it, and any thread reads it.
/// </summary>
internal sealed class TopicRoster(ClusterPair clusters) : IDisposable
{
    private static readonly TimeSpan ClaimInterval = TimeSpan.FromSeconds(30);

    private readonly CopyRequests _requests = new(clusters.Target.Client, clusters.Token);
    private readonly ConcurrentDictionary<string, CopiedTopic> _topics = new();

    /// <summary>The problems that each refresh examines again, by topic.</summary>
    private readonly ConcurrentDictionary<string, string> _problems = new();

    private long _claimedAt;

    public long Owner { get; } = clusters.Target.Client.Options.Random.NextInt64(1, long.MaxValue);

    public IEnumerable<CopiedTopic> Active => _topics.Values.Where(each => each.IsActive);

    public int CutOver { get; private set; }

    public IEnumerable<string> Problems =>
        from each in _problems.Select(at => (at.Key, Problem: (string?)at.Value))
            .Concat(_topics.Select(at => (at.Key, at.Value.Problem)))
        where each.Problem is not null
        select $"topic '{each.Key}': {each.Problem}";

    private TopicClaims Claims => field ??= new(clusters, _requests, Owner);

    public bool HasProblem(CopiedTopic topic) => _problems.ContainsKey(topic.Name);

    /// <summary>Returns whether every selected topic was already claimed, cut over or refused.</summary>
    public async Task<bool> RefreshAsync(ClusterRoutes source)
    {
        Dictionary<string, CopyState> copies = await _requests.ListAsync();
        foreach (CopiedTopic topic in Active)
        {
            CopyState? copy = copies.GetValueOrDefault(topic.Name);
            topic.IsCutOver = copy is { CutoverEnd: not null } && copy.Id == topic.State.Id;
            if (!topic.IsCutOver && ProblemOf(topic, copy, source) is { } problem)
                topic.Problem = problem;
        }

        ILookup<bool, string> isOpen = copies.Values
            .Where(each => each.SourceCluster == source.ClusterId && clusters.Selection.Includes(each.Topic))
            .ToLookup(each => each.CutoverEnd is not null, each => each.Topic);
        CutOver = isOpen[true].Count();
        string[] deleted = [.. isOpen[false].Except(source.Topics.Keys)];
        string[] unclaimed =
            [.. source.Topics.Keys.Where(clusters.Selection.Includes).Except(_topics.Keys).Except(isOpen[true])];
        foreach (string solved in _problems.Keys.Except([.. deleted, .. unclaimed]))
            _problems.TryRemove(solved, out _);
        foreach (string name in deleted)
            _problems[name] = Cutover.DeletedInSource;

        bool hasNew = unclaimed.Except(Claims.Refusals.Keys).Any();
        if (hasNew || (unclaimed is not [] && clusters.Clock.GetElapsedTime(_claimedAt) >= ClaimInterval))
        {
            foreach (CopiedTopic topic in await Claims.ClaimAsync(unclaimed, source))
            {
                _topics[topic.Name] = topic;
                _problems.TryRemove(topic.Name, out _);
            }

            _claimedAt = clusters.Clock.GetTimestamp();
        }

        foreach (string name in unclaimed.Intersect(Claims.Refusals.Keys))
            _problems[name] = Claims.Refusals[name];
        return !hasNew;
    }

    /// <summary>Gives each topic the partitions that it has in the source.</summary>
    public async Task GrowAsync(ClusterRoutes source, ClusterRoutes target)
    {
        foreach (CopiedTopic topic in Active)
        {
            if (!source.Topics.TryGetValue(topic.Name, out var original))
                continue;
            topic.Grow(original.Partitions.Length);
            try
            {
                if (target.Topics.TryGetValue(topic.Name, out var copy) && copy.Id.Value == topic.State.Id
                    && copy.Partitions.Length < original.Partitions.Length)
                {
                    await Claims.GrowAsync(topic.Name, original.Partitions.Length);
                }
            }
            catch (RequestException e) when (CopyObstacle.Of(e) is { IsProblem: true })
            {
                _problems[topic.Name] = e.Message;
            }
        }
    }

    public void Dispose()
    {
        foreach (CopiedTopic topic in _topics.Values)
            topic.Dispose();
    }

    /// <summary>Why a claimed topic can no longer be copied.</summary>
    private string? ProblemOf(CopiedTopic topic, CopyState? copy, ClusterRoutes source) =>
        copy?.Id != topic.State.Id ? "its copy was cancelled in the target; to start over, run this command again"
        : copy.Owner != Owner ? "another run of the copy has taken it over"
        : source.Topics.TryGetValue(topic.Name, out var found) && found.Id.Value != topic.State.SourceTopic
            ? "it was deleted and created again in the source; delete it in the target, and run this command again"
        : null;
}
