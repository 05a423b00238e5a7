namespace Broker.Raft;

/// <summary>A follower's part in hibernation, as its leader sees it. See RaftCore.Sleep.cs for the rules.</summary>
internal enum SleepState : byte
{
    /// <summary>The follower gets heartbeats, and keeps the leader awake.</summary>
    Awake,

    /// <summary>The follower's heartbeats carry a sleep offer, which it has yet to accept.</summary>
    Offered,

    /// <summary>The follower is caught up and gets no heartbeats. Its broker's heartbeats stand in for it.</summary>
    Asleep,

    /// <summary>The leader may sleep without the follower. Only an idle leader enters or leaves this state.</summary>
    Offline,
}
