using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Broker.Protocol.Input;

namespace Broker.Workflows.Deployment;

/// <summary>The content of a bundle's <c>bundle.json</c>.</summary>
/// <param name="Deployment">Identifies the cluster's directory. Clusters may share a CA, and hosts may move.</param>
/// <param name="Revision">Grows whenever <c>broker deploy prepare</c> finds the bundle changed.</param>
internal sealed record BundleStamp(string Deployment, int Revision)
{
    public const string FileName = "bundle.json";

    /// <summary>Identifies the files of this revision, so that an edit of one raises it too.</summary>
    public string? Digest { get; init; }

    /// <summary>The peer addresses of all hosts at the last change of the CA, separated by commas.</summary>
    public string? Peers { get; init; }

    /// <summary>It ignores the comments and the layout of the settings.</summary>
    public static string DigestOf(string directory, SettingsJson settings)
    {
        IEnumerable<string> lines = settings.Keys.Order(StringComparer.Ordinal).Select(key => $"{key}={settings[key]}")
            .Concat(Bundle.Files(directory).Where(file => file.Key is not (FileName or Bundle.Config))
                .Select(file => $"{file.Key} {Convert.ToHexString(SHA256.HashData(SmallFile.ReadBytes(file.Value)))}"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
    }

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
                ? new(deployment, revision) { Digest = values["digest"], Peers = values["peers"] }
                : throw new UsageException($"{path} lacks its deployment or revision. Restore it, or delete it.");
    }

    /// <summary>Returns whether the file has changed.</summary>
    public bool Write(string directory)
    {
        SettingsJson values = new();
        values.Set("deployment", Deployment);
        values.Set("revision", Revision);
        values.Set("digest", Digest);
        values.Set("peers", Peers);
        return this != Read(directory) && AtomicFile.Write(Path.Combine(directory, FileName), values.ToBytes());
    }
}
