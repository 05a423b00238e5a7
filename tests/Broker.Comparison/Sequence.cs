namespace Broker.Comparison;

/// <summary>Steps with a seed each, so that a step makes the same choices after others were removed.</summary>
internal sealed record Sequence((string Name, int Seed)[] Steps)
{
    /// <summary>The steps that belong together, each as often as it should be drawn.</summary>
    private static readonly (string Name, string Steps)[] Themes =
    [
        ("records", "produce*5 idempotent*4 fetch*5 fetch-wait*2 fetch-session*4 find-offset*3 delete-records "
            + "epoch-end describe-producers"),
        ("topics", "create-topic*3 delete-topic grow-topic metadata*4 describe-partitions describe-configs "
            + "replace-configs alter-configs*3 list-configs quota produce*2 fetch commit fetch-offsets"),
        ("transactions", "txn-init*2 txn-write*8 txn-verify txn-offsets*3 txn-end*5 txn-timeout txn-describe*2 "
            + "txn-list txn-fetch*4 list-offsets*2 fetch-offsets*2 describe-producers produce"),
        ("classic", "join-classic*7 restart-classic*2 invalid-join sync*2 heartbeat*2 leave*2 commit*4 fetch-offsets*2 "
            + "delete-offsets delete-group describe-group*3 list-groups find-coordinator"),
        ("consumer", "join-consumer*5 restart-consumer*2 heartbeat*9 leave commit*4 fetch-offsets*2 delete-offsets "
            + "delete-group describe-consumers*3 describe-group list-groups consumers-grow member-txn-offsets"),
        ("mixed", "join-either*9 restart-classic*2 restart-consumer*2 sync*2 heartbeat*6 leave*2 commit*2 "
            + "describe-consumers*2 describe-group list-groups member-txn-offsets"),
        ("share", "share-write*6 share-heartbeat*2 share-fetch*7 share-acknowledge*6 share-describe share-offsets*2 "
            + "share-reset share-delete share-delete-group list-groups commit"),
        ("streams", "streams-join*2 streams-heartbeat*7 streams-leave streams-describe*3 commit*2 fetch-offsets "
            + "delete-offsets delete-group list-groups describe-group streams-grow"),
        ("acls", "create-acl*9 describe-acls*2 delete-acls*2 produce*2 fetch*2 metadata*2 list-offsets commit*2 "
            + "fetch-offsets*2 delete-offsets delete-group describe-group list-groups find-coordinator create-topic "
            + "delete-topic describe-configs alter-configs delete-records describe-producers describe-partitions "
            + "txn-init txn-describe join-consumer describe-consumers"),
        ("limits", "kafka-config*12 kafka-quota*2 unset-throttles long-topic long-commit"),
        ("patterns", "subscribe-pattern*4 create-topic delete-topic"),
        ("replicas", "reassign*4 list-reassignments elect*2 describe-log-dirs*2 assign-log-dir*3 grow-topic metadata"),
    ];

    public static IEnumerable<string> ThemeNames => Themes.Select(each => each.Name);

    public static string ThemeOf(int seed) => Themes[seed % Themes.Length].Name;

    public static Sequence Of(int seed, int length)
    {
        string[] pool =
        [
            .. from entry in Themes[seed % Themes.Length].Steps.Split(' ')
               let parts = entry.Split('*')
               from name in Enumerable.Repeat(parts[0], parts is [_, var count] ? int.Parse(count, null) : 1)
               select name,
        ];
        Dice dice = new(seed);
        return new([.. Enumerable.Range(0, length).Select(_ => (dice.Pick(pool), dice.Between(0, 999_999)))]);
    }

    public static Sequence Parse(string text) => new(
    [
        .. from step in text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
           select step.Split(':') is [var name, var seed]
               ? (name, int.Parse(seed, null))
               : throw new FormatException($"'{step}' is not a step; use NAME:SEED"),
    ]);

    public override string ToString() => string.Join(' ', Steps.Select(each => $"{each.Name}:{each.Seed}"));
}
