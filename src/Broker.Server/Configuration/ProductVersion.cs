using System.Reflection;

namespace Broker.Server.Configuration;

/// <summary>The version in Directory.Build.props. It is only reported: feature levels decide compatibility.</summary>
internal static class ProductVersion
{
    /// <summary>The number, followed by <c>+COMMIT</c> if it was built from a clone.</summary>
    public static string Build { get; } =
        typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;

    public static string Number { get; } = Build.Split('+')[0];
}
