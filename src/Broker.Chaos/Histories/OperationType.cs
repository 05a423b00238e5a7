namespace Broker.Chaos.Histories;

/// <summary>Where an operation stands. Each invocation has one completion: Ok, Fail or Info.</summary>
internal enum OperationType
{
    Invoke,

    /// <summary>It was done.</summary>
    Ok,

    /// <summary>It was certainly not done, and never will be.</summary>
    Fail,

    /// <summary>Nobody knows whether it was done, or will be. Also what the nemesis says.</summary>
    Info,
}
