namespace Broker.Testing;

/// <summary>The faults that <see cref="TestCluster.RunWithFaultsAsync"/> chooses from.</summary>
[Flags]
public enum FaultKinds
{
    /// <summary><see cref="TestBroker.KillAsync"/>, and a start afterwards.</summary>
    Kill = 1,

    /// <summary><see cref="TestBroker.StopAsync"/>, and a start afterwards.</summary>
    Restart = 1 << 1,

    /// <summary><see cref="TestBroker.CutPowerAsync"/>, and a start afterwards.</summary>
    PowerLoss = 1 << 2,

    /// <summary><see cref="TestBroker.Pause"/>.</summary>
    Pause = 1 << 3,

    /// <summary><see cref="TestBroker.IsolateAsync"/>.</summary>
    Isolation = 1 << 4,

    /// <summary><see cref="TestBroker.PartitionClients"/>.</summary>
    ClientPartition = 1 << 5,

    /// <summary><see cref="TestBroker.DelayClients"/>.</summary>
    ClientLatency = 1 << 6,

    /// <summary><see cref="TestCluster.LoseProduceResponseAsync"/>, if a write is stored during the fault.</summary>
    LostResponse = 1 << 7,

    /// <summary><see cref="TestBroker.SlowDisk"/>.</summary>
    SlowDisk = 1 << 8,

    /// <summary><see cref="TestBroker.HangDisk"/>.</summary>
    HungDisk = 1 << 9,

    /// <summary><see cref="TestBroker.FillDisk"/>.</summary>
    FullDisk = 1 << 10,

    /// <summary>Every kind of fault.</summary>
    All = Kill | Restart | PowerLoss | Pause | Isolation | ClientPartition | ClientLatency | LostResponse | SlowDisk
        | HungDisk | FullDisk,
}
