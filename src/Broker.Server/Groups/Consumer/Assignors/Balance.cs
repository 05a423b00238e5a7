using Broker.Model;

namespace Broker.Server.Groups.Consumer.Assignors;

// Members ("readers") and topics are array indexes here. The balance is optimal when no partition can move to a member
// that has at least two fewer, either directly or along a chain of members that each pass one on (Harvey, Ladner,
// Lovász, Tamir: Semi-matchings for bipartite graphs and load balancing, 2006).

/// <summary>The working state of the uniform assignor: the owner of each partition.</summary>
internal sealed class Balance
{
    private const int Nobody = -1;

    private readonly IReadOnlyList<Reader> _readers;
    private readonly TopicShape[] _topics;
    private readonly List<int>[] _readersOf;
    private readonly List<int>[] _topicsOf;
    private readonly int[] _loads;

    /// <summary>The owning member, by topic and partition.</summary>
    private readonly int[][] _owners;

    /// <summary>The replicas' racks, by topic and partition. Empty if no member has a rack.</summary>
    private readonly IReadOnlyList<string>[][] _racks;

    public Balance(IReadOnlyList<Reader> readers, KnownTopics known)
    {
        _readers = readers;
        string[] names = [.. readers.SelectMany(reader => reader.Topics).Distinct().Order(StringComparer.Ordinal)];
        _topics = [.. names.Select(name => known.Shapes[name])];
        _owners = [.. _topics.Select(topic => Enumerable.Repeat(Nobody, topic.Partitions).ToArray())];
        _racks = readers.Any(reader => reader.Rack is not null)
            ? [.. _topics.Select(topic => RacksOf(topic, known))]
            : [];
        _readersOf = [.. names.Select(_ => new List<int>())];
        _topicsOf = [.. readers.Select(_ => new List<int>())];
        _loads = new int[readers.Count];
        for (int reader = 0; reader < readers.Count; reader++)
        {
            foreach (string name in readers[reader].Topics)
            {
                int topic = Array.BinarySearch(names, name, StringComparer.Ordinal);
                _readersOf[topic].Add(reader);
                _topicsOf[reader].Add(topic);
            }
        }
    }

    /// <summary>Leaves each member its previous partitions of the topics that it still subscribes to.</summary>
    public void Keep()
    {
        for (int reader = 0; reader < _readers.Count; reader++)
        {
            foreach (int topic in _topicsOf[reader])
            {
                foreach (PartitionId had in _readers[reader].Had.Where(each => each.Topic == _topics[topic].Id))
                {
                    if (had.Index < _topics[topic].Partitions && _owners[topic][had.Index] == Nobody)
                        Give(topic, had.Index, reader);
                }
            }
        }
    }

    /// <summary>
    /// Assigns the unowned partitions: first to members in a replica's rack, up to an even share, and then to the least
    /// loaded members.
    /// </summary>
    public void Place()
    {
        int share = _readers.Count == 0 ? 0 : _topics.Sum(topic => topic.Partitions) / _readers.Count;
        if (_racks.Length > 0)
            Place((reader, isClose) => isClose && _loads[reader] < share);
        Place((_, _) => true);
    }

    /// <summary>Moves only as many partitions as an optimal balance requires.</summary>
    public void Level()
    {
        for (bool hasMoved = true; hasMoved;)
        {
            hasMoved = false;
            foreach (int light in Enumerable.Range(0, _loads.Length).OrderBy(reader => _loads[reader]).ToArray())
            {
                while (_loads.Max() > _loads[light] + 1 && Relieve(light))
                    hasMoved = true;
            }
        }
    }

    public IReadOnlyList<PartitionSet> Shares()
    {
        var shares = _readers.Select(_ => new List<PartitionId>()).ToArray();
        for (int topic = 0; topic < _topics.Length; topic++)
        {
            for (int i = 0; i < _owners[topic].Length; i++)
                shares[_owners[topic][i]].Add(new PartitionId(_topics[topic].Id, i));
        }

        return [.. shares.Select(PartitionSet.Of)];
    }

    private void Place(Func<int, bool, bool> mayHave)
    {
        // Topics with few subscribers go first, because they leave the least choice.
        foreach (int topic in Enumerable.Range(0, _topics.Length).OrderBy(topic => _readersOf[topic].Count))
        {
            for (int i = 0; i < _owners[topic].Length; i++)
            {
                if (_owners[topic][i] != Nobody)
                    continue;
                int best = Nobody;
                (int, int) least = (int.MaxValue, 0);
                foreach (int reader in _readersOf[topic])
                {
                    bool isClose = IsClose(topic, i, reader);
                    (int, int) cost = (_loads[reader], isClose ? 0 : 1);
                    if (mayHave(reader, isClose) && cost.CompareTo(least) < 0)
                        (best, least) = (reader, cost);
                }

                if (best != Nobody)
                    Give(topic, i, best);
            }
        }
    }

    /// <summary>
    /// Shifts one partition to this member from the most loaded member that a chain of moves can reach.
    /// </summary>
    private bool Relieve(int light)
    {
        var takers = new (int Reader, int Topic)[_readers.Count];
        Array.Fill(takers, (Nobody, Nobody));
        var isLookedAt = new bool[_topics.Length];
        var reached = new Queue<int>([light]);
        int heavy = light;
        while (reached.TryDequeue(out int taker))
        {
            if (_loads[taker] > _loads[heavy])
                heavy = taker;
            foreach (int topic in _topicsOf[taker].Where(topic => !isLookedAt[topic]))
            {
                isLookedAt[topic] = true;
                foreach (int owner in _owners[topic].Where(owner => owner != light && takers[owner].Reader == Nobody))
                {
                    takers[owner] = (taker, topic);
                    reached.Enqueue(owner);
                }
            }
        }

        if (_loads[heavy] <= _loads[light] + 1)
            return false;

        while (heavy != light)
        {
            (int taker, int topic) = takers[heavy];
            Give(topic, Spare(topic, heavy, taker), taker);
            heavy = taker;
        }

        return true;
    }

    /// <summary>Picks the partition to move: preferably one in the taker's rack and not in the owner's.</summary>
    private int Spare(int topic, int owner, int taker) => Enumerable.Range(0, _owners[topic].Length)
        .Where(i => _owners[topic][i] == owner)
        .MaxBy(i => (IsClose(topic, i, taker) ? 1 : 0) - (IsClose(topic, i, owner) ? 1 : 0));

    private bool IsClose(int topic, int partition, int reader) =>
        _readers[reader].Rack is { } rack && _racks[topic][partition].Contains(rack);

    private static IReadOnlyList<string>[] RacksOf(TopicShape topic, KnownTopics known) =>
        [.. Enumerable.Range(0, topic.Partitions).Select(i => known.RacksOf(new PartitionId(topic.Id, i)))];

    private void Give(int topic, int partition, int reader)
    {
        ref int owner = ref _owners[topic][partition];
        if (owner != Nobody)
            _loads[owner]--;
        owner = reader;
        _loads[reader]++;
    }
}
