namespace Broker.Storage;

/// <summary>A clock whose periodic timers can share one wake-up (docs/design/runtime.md).</summary>
internal interface ISharedTick
{
    /// <summary>For periodic work, which needs no exact timer.</summary>
    TimeProvider Ticks { get; }
}
