using Broker.Metadata;
using Broker.Protocol.Admin.Exchanges;
using Broker.Simulation.Clients.Queues;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>A kind of queue in one state: a column of the <see cref="PairTable"/>.</summary>
internal readonly record struct Column(QueueKind Kind, QueueState State)
{
    public static Column[] All { get; } =
    [
        .. from state in Enum.GetValues<QueueState>()
           from kind in Enum.GetValues<QueueKind>()
           where state is QueueState.Live || HasEveryState(kind)
           select new Column(kind, state),
    ];

    public override string ToString() => State is QueueState.Live ? $"{Kind}" : $"{Kind}:{State}";

    /// <summary>The other kinds with a topic of their own pass through these states by the same code.</summary>
    private static bool HasEveryState(QueueKind kind) => kind switch
    {
        QueueKind.Native or QueueKind.Declared => true,
        QueueKind.Temporary or QueueKind.Delay or QueueKind.Transient or QueueKind.DirectReply
            or QueueKind.DeadLetters or QueueKind.Subscription or QueueKind.ShareGroup => false,
    };
}

/// <summary>The queue that operations meet, and what it must contain.</summary>
/// <param name="Stem">Part of the name of every resource that was created for it, except a temporary queue.</param>
internal sealed record Subject(Column Column, string Stem)
{
    public const string SharedHost = "shop";

    /// <summary>The name that queue operations take.</summary>
    public required string Id { get; set; }

    /// <summary>The topic that has its messages. A queue in memory has none, so this is its id.</summary>
    public string Topic { get => field ?? Id; init; }

    public string Host { get; init; } = SharedHost;

    /// <summary>The name that an AMQP 0-9-1 client would use for it.</summary>
    public string Name { get => field ?? Stem; init; }

    /// <summary>The queue or topic that gets its dead letters, or null.</summary>
    public string? Letters { get; init; }

    /// <summary>As it was declared, or as an AMQP 0-9-1 client would declare a queue with its name.</summary>
    public QueueDefinition Definition { get => field ?? new(Name, Host); init; }

    /// <summary>The channel that receives direct replies.</summary>
    public SimulatedChannel? Requester { get; init; }

    /// <summary>A consumer that an operation has attached. It stays until the subject is removed.</summary>
    public SimulatedChannel? Consumer { get; set; }

    /// <summary>Its unfinished messages, from the oldest. For direct replies, those that must have arrived.</summary>
    public List<int> Messages { get; } = [];

    /// <summary>Whether it may also have messages that were finished.</summary>
    public bool MayRepeat { get; set; }

    public bool IsDeleted { get; set; }

    /// <summary>An operation has changed it for good, so the next one needs a new subject.</summary>
    public bool IsSpent { get => field || IsDeleted; set; }

    /// <summary>Its dead-letter exchange, or its delayed exchange.</summary>
    public string Exchange => $"{Stem}-x";

    /// <summary>The queue that is bound to <see cref="Exchange"/>.</summary>
    public string Sink => $"{Stem}-sink";

    /// <summary>Null for direct replies, which are not in the metadata, and for a deleted queue in memory.</summary>
    public QueueImage? In(ClusterImage image) =>
        Column.Kind.IsInMemory ? image.FindQueue(Host, Name) : image.GroupOf(Id);
}
