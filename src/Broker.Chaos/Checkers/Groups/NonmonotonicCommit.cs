using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Checkers.Groups;

/// <summary>
/// A group's committed offset went back: a fetch of it told one that had been replaced before the fetch began, by a
/// commit that was acknowledged.
/// </summary>
internal sealed class NonmonotonicCommit : IChecker
{
    private const long Never = long.MaxValue;

    public string Name => "nonmonotonic-commit";

    public IEnumerable<Anomaly> Check(History history)
    {
        Dictionary<int, CommittedOffset> keys = [];
        Dictionary<long, Dictionary<int, Operation?>> fetches = [];
        foreach (Operation operation in history.With(name => name is Functions.Commit or Functions.Committed))
        {
            switch (operation)
            {
                case { Function: Functions.Commit, Value: Offsets offsets }:
                    Take(operation, offsets, keys, history);
                    break;
                case { Function: Functions.Committed, Type: OperationType.Invoke }:
                    fetches.Add(operation.Index, keys.ToDictionary(key => key.Key, key => key.Value.Last));
                    break;
                case { Function: Functions.Committed, Type: OperationType.Ok, Value: Offsets told }
                    when history.Pairs.PartnerOf(operation) is { } invocation
                        && fetches.Remove(invocation.Index, out var last):
                    foreach ((int key, long offset) in told.ByKey)
                    {
                        if (last.GetValueOrDefault(key) is { } commit && !keys[key].MayBe(offset, commit, history))
                        {
                            yield return new Anomaly(
                                Name,
                                $"key {key}: the group's offset was {offset}, after " +
                                $"{((Offsets)commit.Value).ByKey[key]} had been committed",
                                [commit, operation]);
                        }
                    }

                    break;
                case { Function: Functions.Committed }:
                    fetches.Remove(history.Pairs.PartnerOf((int)operation.Index));
                    break;
            }
        }
    }

    private static void Take(
        Operation operation, Offsets offsets, Dictionary<int, CommittedOffset> keys, History history)
    {
        foreach ((int key, long offset) in offsets.ByKey)
        {
            if (!keys.TryGetValue(key, out CommittedOffset? committed))
            {
                keys.Add(key, committed = new CommittedOffset());
            }

            if (operation.Type == OperationType.Invoke)
            {
                Operation? completion = history.Pairs.PartnerOf(operation);
                committed.Begin(offset, completion?.Type switch
                {
                    OperationType.Ok => completion.Index,
                    OperationType.Fail => null,
                    _ => Never,
                });
            }
            else if (operation.Type == OperationType.Ok)
            {
                committed.End(operation, history);
            }
        }
    }

    /// <summary>What the committed offset of one key may be.</summary>
    private sealed class CommittedOffset
    {
        private readonly ValueTable _offsets = new();

        /// <summary>By the id of each offset, until when somebody was committing it.</summary>
        private readonly PackedLongs _ends = new();

        /// <summary>Of all that are acknowledged, the commit that began last.</summary>
        public Operation? Last { get; private set; }

        public void Begin(long offset, long? end)
        {
            if (end is { } until)
            {
                int id = _offsets.Add(offset);
                _ends[id] = Math.Max(_ends[id], until);
            }
        }

        public void End(Operation commit, History history)
        {
            if (Last is null || BeginOf(commit, history) > BeginOf(Last, history))
            {
                Last = commit;
            }
        }

        /// <summary>Whether a commit of the offset may have come after another one.</summary>
        public bool MayBe(long offset, Operation after, History history) =>
            _offsets.IdOf(offset) is >= 0 and var id && _ends[id] >= BeginOf(after, history);

        private static long BeginOf(Operation commit, History history) => history.Pairs.PartnerOf((int)commit.Index);
    }
}
