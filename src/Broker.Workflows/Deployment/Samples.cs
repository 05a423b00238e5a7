namespace Broker.Workflows.Deployment;

/// <summary>The deployment samples, which the build embeds.</summary>
internal static class Samples
{
    public static byte[] SecuredConfig => Read("three-hosts.json");

    /// <summary>The configuration that the Debian package installs.</summary>
    public static byte[] PackagedConfig => Read("debian-broker.json");

    public static byte[] Unit => Read("broker.service");

    public static byte[] ScrapeConfig => Read("prometheus.yml");

    public static byte[] Alerts => Read("alerts.yml");

    private static byte[] Read(string name)
    {
        using Stream resource = typeof(Samples).Assembly.GetManifestResourceStream(name)!;
        byte[] bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        return bytes;
    }
}
