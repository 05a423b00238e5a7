using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions.Teams;

namespace Broker.Server.Monitoring.Teams;

/// <summary>
/// The last known size of each partition that belongs to a team, from which it keeps the <see cref="TeamBytes"/>. A
/// size stays until a leader of the same or a later term replaces it, so a failover neither loses nor doubles it.
/// Not thread-safe.
/// </summary>
/// <param name="measure">Returns null if this broker has no replica of the partition.</param>
internal sealed class SizeTable(TeamBytes counters, Func<PartitionId, PartitionSize?> measure)
{
    private Dictionary<TopicId, Row> _topics = [];
    private ClusterImage _image = ClusterImage.Empty;

    public long Version { get; private set; }

    /// <summary>Changes when partitions are added to the table. Earlier reports of those were ignored.</summary>
    public long Generation { get; private set; }

    public void Measure(ClusterImage image)
    {
        if (image != _image && (image.Teams != _image.Teams || !image.Totals.HasSameTopicsAs(_image.Totals)))
            Rebuild(image);
        _image = image;
        Version++;

        Dictionary<TeamCounter, long> sums = image.Teams.Values.ToDictionary(counters.Of, _ => 0L);
        foreach ((TopicId topic, (TeamCounter[] teams, Entry[] entries)) in _topics)
        {
            long bytes = 0;
            for (int i = 0; i < entries.Length; i++)
            {
                if (measure(new(topic, i)) is { } size && size.Term >= entries[i].Term
                    && (size.Term, size.Bytes) != (entries[i].Term, entries[i].Bytes))
                {
                    entries[i] = new(size.Term, size.Bytes, size.Term < 0 ? 0 : Version);
                }

                bytes += entries[i].Bytes;
            }

            foreach (TeamCounter team in teams)
                sums[team] = sums.GetValueOrDefault(team) + bytes;
        }

        foreach ((TeamCounter team, long bytes) in sums)
            team.Bytes = bytes;
    }

    /// <summary>What this broker has measured as the leader after that <see cref="Version"/>.</summary>
    public List<PartitionSize> ChangesSince(long version)
    {
        List<PartitionSize> changes = [];
        foreach ((TopicId topic, (_, Entry[] entries)) in _topics)
        {
            for (int i = 0; i < entries.Length; i++)
            {
                if (entries[i].Version > version)
                    changes.Add(new(new(topic, i), entries[i].Term, entries[i].Bytes));
            }
        }

        return changes;
    }

    /// <summary>Applies the measurements of another broker.</summary>
    public void Apply(IEnumerable<PartitionSize> sizes)
    {
        foreach ((PartitionId id, int term, long bytes) in sizes)
        {
            if (_topics.GetValueOrDefault(id.Topic) is not { } row || (uint)id.Index >= row.Entries.Length
                || term < row.Entries[id.Index].Term)
            {
                continue;
            }

            foreach (TeamCounter team in row.Teams)
                team.Add(bytes - row.Entries[id.Index].Bytes);
            row.Entries[id.Index] = new(term, bytes, Version: 0);
        }
    }

    public long BytesOf(TopicId topic) => _topics.GetValueOrDefault(topic)?.Entries.Sum(entry => entry.Bytes) ?? 0;

    private void Rebuild(ClusterImage image)
    {
        Dictionary<TopicId, Row> topics = [];
        foreach (TopicImage topic in image.Topics.Values)
        {
            Row? known = _topics.GetValueOrDefault(topic.Id);
            TeamCounter[] teams = image.Teams == _image.Teams && _image.FindTopic(topic.Id) is not null
                ? known?.Teams ?? []
                : [.. image.TeamsOf(topic.Name).Select(counters.Of)];
            if (teams.Length == 0)
                continue;

            Entry[] entries = known?.Entries ?? [];
            if (topic.Partitions.Count - entries.Length is > 0 and var added)
            {
                entries = [.. entries, .. Enumerable.Repeat(new Entry(Term: -1, Bytes: 0, Version: 0), added)];
                Generation++;
            }

            topics[topic.Id] = new(teams, entries);
        }

        _topics = topics;
        counters.DropRemovedTeams();
    }

    /// <param name="Version">The measurement that changed it; 0 if this broker did not measure it as leader.</param>
    private readonly record struct Entry(int Term, long Bytes, long Version);

    private sealed record Row(TeamCounter[] Teams, Entry[] Entries);
}
