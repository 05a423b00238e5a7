using System.Runtime.CompilerServices;

namespace Broker.MetadataQuorum;

internal static class PoolThread
{
    /// <summary>
    /// Continues on the thread pool, before work that may block. On an I/O thread, Task.Yield would stay there.
    /// </summary>
    public static ConfiguredTaskAwaitable EnterAsync() =>
        Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
}
