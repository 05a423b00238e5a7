namespace Broker.Storage;

/// <summary>Spreads threads over the parts of a shared structure, so that they rarely meet at one lock.</summary>
internal static class Stripes
{
    /// <summary>One on a small host, where threads hardly contend.</summary>
    public static readonly int Count = Math.Clamp(Environment.ProcessorCount / 4, 1, 16);

    /// <summary>The stripe that the current thread tries first.</summary>
    public static int First(int count) => count == 1 ? 0 : Environment.CurrentManagedThreadId % count;
}
