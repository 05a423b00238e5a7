using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace Broker.Chaos.Harness.Clients;

internal static class BundledLibrdkafka
{
    /// <summary>
    /// Makes Confluent.Kafka use the librdkafka of its own package: the build for Debian wants a libsasl2 that Debian
    /// does not have, and the loader would then take the system's librdkafka, which is years older.
    /// </summary>
    [ModuleInitializer]
    internal static void UseBundled()
    {
        string bundled = Path.Combine(
            AppContext.BaseDirectory, "runtimes", "linux-x64", "native", "centos8-librdkafka.so");
        NativeLibrary.SetDllImportResolver(typeof(Library).Assembly, (name, _, _) =>
            name == "librdkafka" && File.Exists(bundled) ? NativeLibrary.Load(bundled) : 0);
    }
}
