using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace StreamProcessing;

/// <summary>Selects the native library that Streamiz runs on.</summary>
public static class Librdkafka
{
    /// <summary>
    /// Call once, before creating any client. The package's default Linux build needs libsasl2.so.3, which Debian
    /// lacks, and .NET would then load the system's much older librdkafka. The CentOS build has no such dependency.
    /// </summary>
    public static void UseBundled()
    {
        string path = Path.Combine(
            AppContext.BaseDirectory, "runtimes", "linux-x64", "native", "centos8-librdkafka.so");
        if (NativeLibrary.TryLoad(path, out nint library))
        {
            NativeLibrary.SetDllImportResolver(
                typeof(Library).Assembly, (name, _, _) => name == "librdkafka" ? library : 0);
        }
    }
}
