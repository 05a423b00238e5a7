using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Checkers.Groups;
using Broker.Chaos.Checkers.Logs;
using Broker.Chaos.Checkers.Queues;
using Broker.Chaos.Checkers.Transactions;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers;

/// <summary>Runs every checker on a history. One that had nothing to examine is skipped, not passed.</summary>
internal static class Judge
{
    /// <summary>Where a checker's anomalies are no longer counted.</summary>
    public const int CountLimit = 10_000;

    private const int Examples = 8;

    public static ImmutableArray<IChecker> Checkers(Promises promises) =>
    [
        new LostWrite(), new Unseen(), new Duplicate(), new InconsistentOffsets(), new GarbageRead(),
        new CorruptRecord(),
        new PollSkip(), new NonmonotonicPoll(), new NonmonotonicSend(),
        new IntPollSkip(), new IntNonmonotonicPoll(), new IntSendSkip(), new IntNonmonotonicSend(),
        new G0(), new G0Realtime(), new G1a(), new G1b(), new G1c(),
        new PrecommittedRead(), new TornTransaction(), new ConsumedTwice(), new BankTotal(),
        new ConsumerStuck(), new NonmonotonicCommit(), new GroupSkip(),
        new UnfinishedJob(), new ReturnedJob(), new DoubleLock(), new EarlyJob(), new UnorderedJob(), new TornJob(),
        new Nonlinearizable(), new LostTopic(), new UndeadTopic(),
        new DifferentReplicas(), new BrokerEnded(), new Unhealed(), new NoProgress(), new FaultNotFired(),
        new Unavailable(promises.Unavailability), new WritesStopped(promises.Recovery),
        new StalledOperation(promises.Recovery), new FalseHealth(),
    ];

    /// <exception cref="InvalidDataException">The operations are no history, so that nothing can be said.</exception>
    public static Verdict Check(History history, Promises promises)
    {
        // Before anything else: what does not pair is no history.
        _ = history.Pairs;
        ImmutableArray<IChecker> checkers = Checkers(promises);
        var findings = checkers
            .Select(checker => Find(checker, history, promises))
            .Where(finding => finding.Count > 0)
            .ToList();
        Evidence evidence = new(history, promises);
        ImmutableArray<(string Name, string Reason)> skipped =
        [
            .. from checker in checkers
               where !findings.Exists(finding => finding.Name == checker.Name)
               let missing = evidence.MissingFor(checker.Name)
               where missing is not null
               select (checker.Name, missing),
        ];
        return new Verdict(
            [.. checkers.Select(checker => checker.Name).Except(skipped.Select(each => each.Name))],
            [.. findings.OrderBy(finding => finding.Allowed is null ? 0 : 1)],
            skipped);
    }

    private static Finding Find(IChecker checker, History history, Promises promises)
    {
        int count = 0;
        var examples = ImmutableArray.CreateBuilder<Anomaly>();
        foreach (Anomaly anomaly in checker.Check(history).Take(CountLimit))
        {
            count++;
            if (examples.Count < Examples)
            {
                examples.Add(anomaly);
            }
        }

        return new Finding(checker.Name, count, examples.ToImmutable(), Allowance(checker, promises))
        {
            IsError = checker is NoProgress,
        };
    }

    private static string? Allowance(IChecker checker, Promises promises) => checker switch
    {
        G0 or IntSendSkip => "Kafka does not isolate producers, even in transactions",
        Duplicate when !promises.Idempotent => "the producers of this run were not idempotent",
        FaultNotFired => "the broker is not at fault, but it was not tested; increase --time",
        _ => null,
    };
}
