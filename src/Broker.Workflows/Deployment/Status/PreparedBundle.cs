using Broker.Model;
using Broker.Workflows.Deployment.Preparing;

namespace Broker.Workflows.Deployment.Status;

/// <summary>A bundle in the cluster's directory, which its host should have.</summary>
/// <param name="Stamp">Null if the bundle was edited since the last <c>broker deploy prepare</c>.</param>
/// <param name="IsRemoved">Its broker has left the cluster, and the bundle only reserves the id.</param>
internal sealed record PreparedBundle(BrokerId Id, string Host, string Path, BundleStamp? Stamp, bool IsRemoved = false)
{
    /// <summary>The operator creates this file in the bundle. It is hidden, so no host gets a copy.</summary>
    public const string RemovedFile = ".removed";

    /// <exception cref="UsageException">The directory has no bundles, or invalid ones.</exception>
    public static PreparedBundle[] ReadAll(string directory) => new ClusterDirectory(directory).Hosts is [_, ..] hosts
        ? [.. hosts.Select(Of)]
        : throw new UsageException($"{directory} has no bundles. Name the directory of 'broker deploy prepare'.");

    private static PreparedBundle Of(PreparedHost host)
    {
        string path = host.Source!;
        BundleStamp? stamp = BundleStamp.Read(path);
        bool isPrepared = stamp?.Digest == BundleStamp.DigestOf(path, host.Settings);
        return new(new(host.Id), host.Name, path, isPrepared ? stamp : null, File.Exists($"{path}/{RemovedFile}"));
    }
}
