namespace Broker.Chaos.Runs;

/// <summary>What brokers leave behind.</summary>
internal static class BrokerFolder
{
    /// <summary>
    /// Deletes all but what they said and how they were configured: nobody has to look for anything else.
    /// </summary>
    public static void KeepLogs(string folder)
    {
        foreach (string data in Directory.EnumerateDirectories(folder))
        {
            Directory.Delete(data, recursive: true);
        }

        foreach (string file in Directory.EnumerateFiles(folder).Where(
            file => Path.GetExtension(file) is not (".log" or ".json")))
        {
            File.Delete(file);
        }
    }
}
