using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Broker.Cli.Deployment;

/// <summary>The content of a bundle's <c>bundle.json</c>.</summary>
/// <param name="Deployment">Identifies the cluster's directory. Clusters may share a CA, and hosts may move.</param>
/// <param name="Revision">Grows whenever <c>broker deploy prepare</c> changes the bundle's settings.</param>
internal sealed record BundleStamp(string Deployment, int Revision)
{
    public const string FileName = "bundle.json";

    /// <summary>Identifies the settings of this revision, so that an edit of the file raises it too.</summary>
    public string? Digest { get; init; }

    public static string DigestOf(SettingsJson settings) => Convert.ToHexStringLower(SHA256.HashData(
        Encoding.UTF8.GetBytes(string.Join('\n', settings.Keys.Order(StringComparer.Ordinal)
            .Select(key => $"{key}={settings[key]}")))));

    /// <summary>Null if the directory has none, as on a host that was set up by hand.</summary>
    /// <exception cref="UsageException">The file is invalid.</exception>
    public static BundleStamp? Read(string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (AtomicFile.Read(path) is not { } content)
            return null;

        var values = SettingsJson.Parse(path, content);
        return values["deployment"] is { Length: > 0 } deployment
            && int.TryParse(values["revision"], NumberStyles.None, CultureInfo.InvariantCulture, out int revision)
                ? new(deployment, revision) { Digest = values["digest"] }
                : throw new UsageException($"{path} lacks its deployment or revision. Restore it, or delete it.");
    }

    /// <summary>Returns whether the file has changed.</summary>
    public bool Write(string directory)
    {
        SettingsJson values = new();
        values.Set("deployment", Deployment);
        values.Set("revision", Revision);
        values.Set("digest", Digest);
        return this != Read(directory) && AtomicFile.Write(Path.Combine(directory, FileName), values.ToBytes());
    }
}
