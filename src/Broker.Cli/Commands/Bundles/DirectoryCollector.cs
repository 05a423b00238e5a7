namespace Broker.Cli.Commands.Bundles;

/// <summary>Collects a data directory's identity and crash reports. It takes no lock and reads no records.</summary>
internal sealed class DirectoryCollector(DebugBundle bundle, string root)
{
    private const int MaxReports = 100;
    private const int MaxLength = 64 << 10;

    public async Task CollectAsync(CancellationToken token)
    {
        await bundle.TryAsync("local/meta.json", each => CopyAsync("meta.json", each), token);
        await bundle.TryAsync("local/crashes", CopyReportsAsync, token);
    }

    private async Task CopyReportsAsync(CancellationToken token)
    {
        var reports = new DirectoryInfo(Path.Combine(root, "crashes"));
        foreach (string name in reports.EnumerateFiles().Where(file => file.LinkTarget is null)
            .Where(file => file.Extension == ".txt" || file.Name == "running")
            .Select(file => $"crashes/{file.Name}").OrderDescending(StringComparer.Ordinal).Take(MaxReports))
        {
            await bundle.TryAsync($"local/{name}", each => CopyAsync(name, each), token);
        }
    }

    private async Task CopyAsync(string name, CancellationToken token)
    {
        using var reader = new StreamReader(
            Path.Combine(root, name), new FileStreamOptions { Share = FileShare.ReadWrite | FileShare.Delete });
        char[] text = new char[MaxLength];
        int length = await reader.ReadBlockAsync(text, token);
        bundle.AddLines($"local/{name}", [new string(text, 0, length).TrimEnd()]);
    }
}
