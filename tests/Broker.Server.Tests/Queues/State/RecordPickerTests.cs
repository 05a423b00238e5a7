using System.Text;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;
using Xunit;
using static Broker.Server.Queues.State.AcknowledgeType;

namespace Broker.Server.Tests.Queues.State;

public sealed class RecordPickerTests
{
    private static readonly QueueRules Ordered =
        new() { Ordering = ShareOrdering.Group, HasPriorities = true, DeliveryCountLimit = 1000 };

    [Fact]
    public void Fetches_take_exactly_what_a_search_of_the_whole_backlog_finds()
    {
        foreach (int seed in Search.Seeds(30))
            new Model(seed).Run();
    }

    [Fact]
    public void An_urgent_record_or_a_reply_behind_a_million_takes_one_read_and_a_bounded_index()
    {
        const long Last = 1_000_000;
        var bench = new MachineBench(Ordered, isQueue: true)
        {
            End = Last + 1,
            TraitsOf = at => at < Last - 1 ? new(0, 1 + ((ulong)at % 1000), Hash(at))
                : new(at == Last ? 5 : 0, 0, Hash(at)),
        };
        var reply = new Acquisition("a") { Selector = Selector.Parse($"x = 1 AND JMSCorrelationID = '{Last - 1}'") };

        Assert.Equal([Last - 1], Offsets(bench.Fetch(reply, 10, matches: at => at == Last - 1)));
        Assert.Equal([Last], Offsets(bench.Fetch("b", 10)));
        Assert.Equal(2, bench.Reads);
        Assert.InRange(bench.Machine.IndexEntries * ShareBudget.EntryBytes, 0, 14 << 20);
    }

    [Fact]
    public void A_selector_reads_unmatched_records_once_and_delayed_ones_still_become_due()
    {
        var bench = new MachineBench(Ordered, isQueue: true)
        {
            End = 1000,
            WindowOf = at => new DeliveryWindow(at == 998 ? 100 : 0, long.MaxValue),
        };
        Assert.Equal(499, Even().Count);
        int reads = bench.Reads;
        Assert.Equal((0, reads), (Even().Count, bench.Reads));
        bench.Advance(100);
        Assert.Equal([998], Offsets(Even()));

        Acquisition Even() =>
            bench.Fetch(new Acquisition("a") { Selector = Selector.Parse("even") }, 1000, matches: at => at % 2 == 0);
    }

    [Fact]
    public void A_session_that_has_all_groups_yields_half_to_a_waiting_one()
    {
        var bench = new MachineBench(Ordered, isQueue: true)
        {
            End = 99,
            TraitsOf = at => new(0, 1 + ((ulong)at % 4), 0),
        };
        Acquisition first = Fetch("a", ["a"]);
        Assert.Equal([0, 1, 2, 3, 4, 5], Offsets(first));
        Assert.Empty(Fetch("b", ["b"]).Ranges);
        Assert.Equal([8, 9, 12, 13, 16, 17], Offsets(Fetch("a", ["a", "b"])));
        bench.Acknowledge(first, Accept);
        Assert.Equal([6, 7, 10, 11, 14, 15], Offsets(Fetch("b", ["a", "b"])));

        Acquisition Fetch(string member, List<string> fetching) =>
            bench.Fetch(new Acquisition(member) { Kind = LockKind.Session }, 6, fetching: fetching);
    }

    [Fact]
    public void A_delivery_after_a_failed_transfer_is_still_marked_after_a_crash()
    {
        var bench = new MachineBench(Ordered, isQueue: true) { End = 1000 };
        bench.Acknowledge(bench.Fetch("a", 800), Accept);
        bench.Acknowledge(bench.Fetch("a", 1), Accept);
        bench.PrepareTransfer();
        Assert.Equal([new(801, 801, 1)], bench.Fetch("a", 1).Ranges);
        bench.FailOver();
        Assert.Equal([new(801, 900, 2), new(901, 999, 1)], bench.Fetch("a", 500).Ranges);
    }

    private static uint Hash(long id) => RecordTraits.CorrelationOf(Encoding.ASCII.GetBytes($"{id}"));

    private static long[] Offsets(Acquisition fetch) =>
        [.. fetch.Ranges.SelectMany(range => Enumerable.Sequence(range.First, range.Last, 1))];

    private sealed record Job(long Offset, RecordTraits Traits)
    {
        public string? Holder { get; set; }

        public bool WasSent { get; set; }
    }

    /// <summary>The rules, applied to a plain list of the unfinished records.</summary>
    private sealed class Model
    {
        private static readonly string[] Members = ["worker-1", "worker-2", "session-1", "session-2"];

        private readonly int _seed;
        private readonly Random _random;
        private readonly List<RecordTraits?> _log = [];
        private readonly List<Job> _jobs = [];
        private readonly MachineBench _bench;

        public Model(int seed)
        {
            (_seed, _random) = (seed, new Random(seed));
            _bench = new MachineBench(Ordered, isQueue: true)
            {
                IsCompact = seed % 5 < 2,
                BatchRecords = _random.Next(1, 40),
                WindowOf = at => _log[(int)at] is null ? null : DeliveryWindow.Always,
                TraitsOf = at => _log[(int)at]!.Value,
            };
        }

        public void Run()
        {
            Action[] steps = [Fetch, Fetch, Fetch, Acknowledge, Acknowledge, Acknowledge, Produce, Disturb];
            while (_bench.IsCompact && _bench.End < 12 * IndexBlock.Size)
                Produce();
            for (int step = 0; step < 300; step++)
                steps[_random.Next(steps.Length)]();
            Array.ForEach(Members, _bench.Machine.ReleaseAll);
            while (_bench.Fetch("last", 500) is { Count: > 0 } rest)
                _bench.Acknowledge(rest, Accept);

            Assert.Equal((_bench.End, false), (_bench.Machine.Ledger.Start, _bench.Machine.Index!.Reorders));
            Assert.InRange(_bench.Machine.Index.Entries, 0, 140);
        }

        private void Produce()
        {
            bool isPlain = _random.Next(20) == 0;
            for (int left = _random.Next(isPlain ? 600 : 50); left > 0; left--, _bench.End++)
            {
                ulong group = (ulong)_random.Next(_seed % 3 == 0 ? 300 : 5);
                int urgency = _seed % 2 == 0 && _random.Next(4) == 0 ? _random.Next(-4, 6) : 0;
                _log.Add(isPlain ? default(RecordTraits)
                    : _random.Next(10) == 0 ? null
                    : new RecordTraits(urgency, group, Hash(_random.Next(3))));
                if (_log[^1] is { } traits)
                    _jobs.Add(new Job(_bench.End, traits));
            }
        }

        private void Fetch()
        {
            (string member, int count, int id) = (Members[_random.Next(4)], _random.Next(1, 40), _random.Next(3));
            string? selector = new[] { null, null, $"JMSCorrelationID = '{id}'", $"id = {id}" }[_random.Next(4)];
            var fetch = new Acquisition(member)
            {
                Kind = member[0] == 's' ? LockKind.Session : LockKind.Receipt,
                Selector = selector is null ? null : Selector.Parse(selector),
            };
            uint hash = Hash(id);
            _bench.Fetch(fetch, count, matches: Matches);
            ILookup<ulong, Job> groups = _jobs.Where(job => job.Traits.Group != 0).ToLookup(job => job.Traits.Group);
            List<Job> expected = [];
            foreach (Job job in _jobs.OrderByDescending(job => job.Traits.Urgency))
            {
                if (expected.Count < fetch.Target && job.Holder is null && Matches(job.Offset)
                    && expected.TrueForAll(other => other.Traits.Urgency == job.Traits.Urgency)
                    && groups[job.Traits.Group].All(other => other.Holder is null
                        ? other.Offset >= job.Offset
                        : other.Holder == member && fetch.NeverExpires))
                {
                    job.Holder = member;
                    expected.Add(job);
                }
            }

            Assert.Equal(Text(expected.Select(job => job.Offset)), Text(Offsets(fetch)));
            foreach (Job job in expected)
            {
                Assert.True(!job.WasSent || fetch.Ranges.Find(range => range.Last >= job.Offset).DeliveryCount > 1);
                job.WasSent = true;
            }

            bool Matches(long at) => selector is null || _log[(int)at]?.Correlation == hash;

            string Text(IEnumerable<long> offsets) => $"seed {_seed}, {member}: {string.Join(' ', offsets)}";
        }

        private void Acknowledge()
        {
            foreach (Job job in _jobs.FindAll(job => job.Holder is not null && _random.Next(3) == 0))
            {
                Acknowledgement outcome = new(job.Offset, job.Offset, _random.Next(4) == 0 ? Release : Accept);
                Assert.Equal(ErrorCode.None, _random.Next(8) == 0
                    ? _bench.Hold(job.Holder!, new(1), outcome)
                    : _bench.Machine.Acknowledge(job.Holder!, [outcome]).Code);
                job.Holder = null;
                if (outcome.Type == Accept)
                    _jobs.Remove(job);
            }

            _bench.EndTransaction(new(1), isCommit: true);
        }

        private void Disturb()
        {
            int kind = _random.Next(14);
            if (kind < 2)
            {
                if (kind == 0)
                    _bench.Commit();
                else
                    _bench.PrepareTransfer();
                if (kind == 0 && !_bench.HasTransfer)
                    _jobs.ForEach(job => job.Holder = null);
                _bench.FailOver();
                Array.ForEach(Members, member => _bench.Machine.Succession.Claim(member, [new(0, _bench.End, Renew)]));
            }
            else if (kind == 2)
            {
                long start = Math.Min(_bench.End, _bench.Machine.Ledger.Start + _random.Next(300));
                _bench.Machine.MoveLogStart(start);
                _jobs.RemoveAll(job => job.Offset < start);
            }
            else if (kind == 3 && _random.Next(4) == 0)
            {
                // Markers count as jobs until they are indexed.
                _bench.Fetch("indexer", 0);
                Assert.Equal(_jobs.RemoveAll(job => job.Holder is null), _bench.Machine.Cuts.Purge(_bench.End));
            }
            else if (kind == 4)
            {
                _bench.Fetch("indexer", 0);
                List<Job> waiting = _jobs.FindAll(job => job.Holder is null);
                int dropped = Math.Min(waiting.Count, _random.Next(30));
                Assert.Equal(dropped > 0, _bench.Machine.Cuts.DropOldest(waiting.Count - dropped, _bench.End));
                _jobs.RemoveAll(waiting[..dropped].Contains);
            }
            else
            {
                long first = _random.NextInt64(_bench.End), end = Math.Min(_bench.End, first + _random.Next(20));
                _bench.Machine.Expire(new(first, end, new DeliveryWindow(0, 0)));
                _jobs.RemoveAll(job => job.Offset >= first && job.Offset < end && job.Holder is null);
            }
        }
    }
}
