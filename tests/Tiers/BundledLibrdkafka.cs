using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Loader;

namespace Tiers;

internal static class BundledLibrdkafka
{
    /// <summary>
    /// The package's default build needs a libsasl2 that Debian lacks. The loader would then fall back to the system's
    /// librdkafka, which predates the consumer protocol.
    /// </summary>
    [ModuleInitializer]
    internal static void Use()
    {
        // Interleaving tests load a second copy of this assembly.
        if (AssemblyLoadContext.GetLoadContext(typeof(BundledLibrdkafka).Assembly) != AssemblyLoadContext.Default)
            return;

        string path = Path.Combine(AppContext.BaseDirectory, "runtimes/linux-x64/native/centos8-librdkafka.so");
        NativeLibrary.SetDllImportResolver(
            typeof(Confluent.Kafka.Library).Assembly,
            (name, _, _) => name == "librdkafka" && NativeLibrary.TryLoad(path, out nint library) ? library : 0);
    }
}
