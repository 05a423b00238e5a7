using Broker.Chaos.Harness.Operators.Rules;
using Broker.Metadata;
using Broker.Simulation.Worlds.Pairs.Operations;
using static Broker.Metadata.ShareConfigTable;
using static Broker.Simulation.Worlds.Pairs.Operations.Removing;
using static Broker.Simulation.Worlds.Pairs.Operations.Ruling;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>The outcome of an operation. Unless it works, it must change nothing.</summary>
internal enum Outcome
{
    /// <summary>It has the effect that the operation checks.</summary>
    Works = '+',

    /// <summary>It succeeds without an effect on this queue: it is a repetition, or does not apply.</summary>
    NoEffect = '-',

    /// <summary>It is refused, because no resource that it acts on has this name.</summary>
    NotFound = 'n',

    /// <summary>It is refused as invalid for this queue. AMQP 0-9-1 has no other code for a precondition.</summary>
    Invalid = 'i',

    /// <summary>It is refused because of a protection, or the queue's messages or consumers.</summary>
    Guarded = 'g',

    /// <summary>It gets retriable errors for as long as the state lasts.</summary>
    Waits = 'w',
}

/// <param name="Outcomes">One for each <see cref="Column"/>. Spaces only separate the groups of columns.</param>
internal sealed record PairRow(string Verb, string Outcomes, Func<Trial, Task<bool>> RunAsync)
{
    public Outcome OutcomeFor(Column column) =>
        (Outcome)Outcomes.Replace(" ", "", StringComparison.Ordinal)[Array.IndexOf(Column.All, column)];
}

/// <summary>The right outcome of every operation on every kind of queue.</summary>
internal static class PairTable
{
    // The groups of columns:
    //   1. live: Native, Declared, Temporary, Delay
    //   2. live: Transient, DirectReply
    //   3. live: DeadLetters, Subscription, ShareGroup
    //   4. to 6. Native and Declared while they are copied, restored, and in a deletion that is then rolled back
    public static PairRow[] Rows { get; } =
    [
        new("create", "---- ++ i++ -- -- --", Creating.CreateAsync),
        new("declare", "---i -i +++ -- -- --", Creating.DeclareAsync),
        new("declare-differently", "iiii ii +++ ii ii ii", Creating.DeclareDifferentlyAsync),
        new("safe-defaults", "---- ++ +++ -- -- --", Creating.ApplySafeDefaultsAsync),
        new("grow", "++++ nn +++ ++ ++ ++", Creating.GrowAsync),

        new("find", "++++ +n nnn ++ ++ ++", Viewing.FindAsync),
        new("describe", "++++ -- +++ ++ ++ ++", Viewing.DescribeAsync),
        new("list", "++++ +- +++ ++ -- ++", Viewing.ListAsync),
        new("list-definitions", "-+-+ +- --- -+ -+ -+", Viewing.ListDefinitionsAsync),
        new("count", "++++ +- nnn ++ ww ++", Viewing.CountAsync),
        new("peek", "++++ +n +++ ++ ww ++", Viewing.PeekAsync),
        new("trace", "++++ +n +++ ++ -- ++", Viewing.TraceAsync),

        new("produce", "+++i nn +++ gg ww ++", Messaging.ProduceAsync),
        new("publish", "+++- ++ --- gg ww ++", Messaging.PublishAsync),
        new("reply", "+++- ++ --- gg ww ++", Messaging.ReplyAsync),
        new("get", "+++n +n nnn ++ ww ++", Messaging.Get(Settling.Ack)),
        new("get-requeue", "+++n +n nnn ++ ww ++", Messaging.Get(Settling.Requeue)),
        new("get-reject", "+++n +n nnn ++ ww ++", Messaging.Get(Settling.Reject)),
        new("fetch", "+++i nn +++ ++ ww ++", Messaging.Fetch(Settling.Ack)),
        new("fetch-release", "+++i nn +++ ++ ww ++", Messaging.Fetch(Settling.Requeue)),
        new("fetch-reject", "+++i nn +++ ++ ww ++", Messaging.Fetch(Settling.Reject)),
        new("release", "+++n +n nnn ++ -- ++", Messaging.ReleaseAsync),
        new("redrive", "++ii +i i+i gg w- ++", Messaging.RedriveAsync),
        new("redrive-one", "+iii ii i+i gi wi +i", Messaging.RedriveOneAsync),

        new("ttl", "+++i i- +++ ++ ++ ++", Config(RecordTtlMs, $"{HourMs}", r => r.TtlMs == HourMs, true)),
        new("expiry", "+++i in inn ++ ++ ++",
            Config(QueueConfigs.UnusedExpiryMs, "50000", r => r.ExpiresMs == 50_000, true)),
        new("length", "++++ in inn ++ ++ ++", Config(QueueConfigs.MaxBacklogRecords, "50", r => r.MaxLength == 50)),
        new("overflow", "+++i in inn ++ ++ ++",
            Config(QueueConfigs.Overflow, QueueConfigs.DropOldest, r => r.LengthOverflow == Overflow.DropOldest)),
        new("delivery-limit", "++++ i- +++ ++ ++ ++", Config(DeliveryCountLimit, "3", r => r.DeliveryCountLimit == 3)),
        new("deduplication", "++++ i- +++ ++ ++ ++", Config(DeduplicationWindowMs, "60000", r => r.Deduplicates)),
        new("single-consumer", "++++ i- +++ ++ ++ ++",
            Config(SingleActiveConsumer, "true", r => r.HasSingleActiveConsumer)),
        new("consumer-timeout", "++++ i- +++ ++ ++ ++",
            Config(ConsumerTimeoutMs, $"{HourMs}", r => r.ConsumerTimeout?.TotalHours == 1)),
        new("dead-letter-topic", "+++i i- +++ ++ ++ ++", SetDeadLetterTopicAsync),
        new("policy", "-+-- +- --- -+ -+ -+", Policy("message-ttl", r => r.TtlMs, isOperator: false)),
        new("operator-policy", "-+-- +- --- -+ -+ -+", Policy("expires", r => r.ExpiresMs, isOperator: true)),
        new("expire-jobs", "+++i i- --- -- ww ++", ExpireJobsAsync),
        new("expire-jobs-by-policy", "-+-- +- --- -- ww -+", ExpireJobsByPolicyAsync),
        new("drop-oldest", "+++i in inn -- ww ++", DropOldestAsync),
        new("drop-oldest-by-policy", "-+-- +- --- -- ww -+", DropOldestByPolicyAsync),
        new("expire", "+++i in inn -- -- ++", ExpireAsync),
        new("expire-by-policy", "-+-- +- --- -- -- -+", ExpireByPolicyAsync),

        new("bind", "+++n +i nnn gg ww ++", Routing.BindAsync),
        new("delete-exchange", "-+-+ +- --- -+ -+ -+", Routing.DeleteExchangeAsync),
        new("delete-dead-letter-target", "++-- +- -+- ++ ++ ++", Routing.DeleteDeadLetterTargetAsync),

        new("purge", "++++ +n +++ ++ ww ++", PurgeAsync),
        new("purge-before", "++++ in +++ ++ ww ++", PurgeBeforeAsync),
        new("amqp-purge", "+++n +n nnn ++ ww ++", PurgeByAmqpAsync),
        new("trim", "++++ in nnn ++ ww ++", TrimAsync),
        new("delete-records", "++++ nn +++ gg ww ++", DeleteRecordsAsync),
        new("reset", "++++ nn +++ ++ ww ++", ResetAsync),
        new("delete-offsets", "++++ nn +++ ++ ww ++", DeleteOffsetsAsync),
        new("delete-group", "++++ nn +++ ++ ++ ++", DeleteGroupAsync),
        new("delete-topic", "++++ nn +++ ++ ++ ++", DeleteTopicAsync),

        new("delete", "gggg in +++ gg gg gg", Delete(force: false)),
        new("delete-empty", "++++ in +++ ++ gg ++", Emptied(Delete(force: false))),
        new("delete-forced", "++++ in +++ ++ ++ ++", Delete(force: true)),
        new("undeclare", "gggg g- --- gg gg gg", DeleteDeclared(force: false)),
        new("undeclare-empty", "++++ +- --- ++ gg ++", Emptied(DeleteDeclared(force: false))),
        new("undeclare-forced", "++++ +- --- ++ ++ ++", DeleteDeclared(force: true)),
        new("amqp-delete", "+++- +- --- ++ ww ++", DeleteByAmqp()),
        new("amqp-delete-if-empty", "iii- i- --- ii ww ii", DeleteByAmqp(ifEmpty: true)),
        new("amqp-delete-empty", "+++- +- --- ++ ww ++", Emptied(DeleteByAmqp(ifEmpty: true))),
        new("amqp-delete-if-unused", "iii- i- --- ii ww ii", InUse(DeleteByAmqp(ifUnused: true))),

        new("protected-purge", "ggig +n g++ gg ww gg", Protected(PurgeAsync)),
        new("protected-reset", "ggig nn g++ ++ ww gg", Protected(ResetAsync)),
        new("protected-delete-records", "ggig nn ggg gg ww gg", Protected(DeleteRecordsAsync)),
        new("protected-delete-group", "ggig nn +++ gg ++ gg", Protected(DeleteGroupAsync)),
        new("protected-delete-topic", "ggig nn ggg gg ++ gg", Protected(DeleteTopicAsync)),
        new("protected-delete", "ggig in +++ gg ++ gg", Protected(Delete(force: true))),
        new("protected-undeclare", "ggig +- --- gg ++ gg", Protected(DeleteDeclared(force: true))),
        new("protected-expire-jobs", "ggii i- g-- gg ww gg", Protected(ExpireJobsAsync)),
    ];

    public static PairRow Find(string verb) => Array.Find(Rows, row => row.Verb == verb)!;
}
