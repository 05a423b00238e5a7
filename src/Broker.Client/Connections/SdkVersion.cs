using System.Reflection;

namespace Broker.Client.Connections;

internal static class SdkVersion
{
    /// <summary>The package's version. Kafka rejects a software version with <c>+COMMIT</c>.</summary>
    public static string Number { get; } =
        typeof(SdkVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0] ?? "unknown";
}
