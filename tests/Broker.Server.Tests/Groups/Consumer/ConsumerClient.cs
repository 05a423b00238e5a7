using Broker.Protocol;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Tests.Groups.Consumer;

/// <summary>A client of the newer protocol as KIP-848 describes it, over answers that may be lost.</summary>
internal sealed class ConsumerClient(string name, string? instance)
{
    private int _life;
    private bool _saysAll = true;

    public string? Instance { get; } = instance;

    public string Id { get; private set; } = $"{name}-0";

    /// <summary>0: it has to join.</summary>
    public int Epoch { get; private set; }

    /// <summary>What it reads, whatever it was told since.</summary>
    public PartitionSet Owned { get; private set; } = PartitionSet.Empty;

    /// <summary>What it was told last that it may read.</summary>
    public PartitionSet Told { get; private set; } = PartitionSet.Empty;

    public IReadOnlyList<string> Topics { get; set; } = ["a", "b"];

    public HeartbeatArgs Beat() => new()
    {
        MemberId = Id,
        Epoch = Epoch,
        InstanceId = Instance,
        ClientId = name,
        ClientHost = "/host",
        RebalanceTimeout = _saysAll ? TimeSpan.FromSeconds(30) : null,
        Topics = _saysAll ? Topics : null,
        Owned = Owned,
    };

    public HeartbeatArgs Leave(bool isBack = false)
    {
        HeartbeatArgs ask = Beat() with { Epoch = isBack && Instance is not null ? -2 : -1 };
        Restart();
        return ask;
    }

    /// <summary>It wants to read something else, and says so the next time.</summary>
    public void Subscribe(params string[] topics) => (Topics, _saysAll) = (topics, true);

    /// <summary>Another process in its place, which knows nothing.</summary>
    public void Restart()
    {
        Id = $"{name}-{++_life}";
        Abandon();
    }

    /// <summary>It begins to read what it may, and lets go the rest.</summary>
    public void Follow() => Owned = Told;

    /// <summary>Null: the answer was lost.</summary>
    public void Hear(HeartbeatResult? answer)
    {
        switch (answer?.Error)
        {
            case null or ErrorCode.CoordinatorNotAvailable:
                _saysAll = true;
                break;
            case ErrorCode.None:
                (Epoch, _saysAll) = (answer.Epoch, false);
                Told = answer.Assigned ?? Told;
                break;
            case ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch:
                Abandon();
                break;
            case ErrorCode.FencedInstanceId:
                Restart();
                break;
            default:
                break;
        }
    }

    private void Abandon() => (Epoch, Owned, Told, _saysAll) = (0, PartitionSet.Empty, PartitionSet.Empty, true);
}
