using System.Runtime.ExceptionServices;
using Broker.Chaos.Histories.Storage;
using Broker.Protocol.Input;

namespace Broker.Chaos.Histories.Formats;

/// <summary>A history on disk: one operation a line.</summary>
internal static class HistoryFile
{
    /// <summary>For this program, and for whoever likes to search: JSON.</summary>
    public const string JsonName = "history.jsonl";

    /// <summary>For Jepsen's own checkers: EDN.</summary>
    public const string EdnName = "history.edn";

    private const long MaxBytes = 8L << 30;
    private const int MaxLineLength = 16 << 20;

    /// <summary>Writes both files into a folder.</summary>
    public static void Write(History history, string folder)
    {
        using (FileStream json = File.Create(Path.Combine(folder, JsonName)))
        {
            JsonHistory.Write(history, json);
        }

        using StreamWriter edn = File.CreateText(Path.Combine(folder, EdnName));
        EdnHistory.Write(history, edn);
    }

    /// <summary>Reads the JSON back.</summary>
    /// <exception cref="InvalidDataException">A line is no operation.</exception>
    /// <exception cref="InputException">The file or a line is too large, or it is not text.</exception>
    public static History Read(string path)
    {
        // Lines are read in turn and parsed side by side: that is what takes the time.
        var operations = ReadLines(path)
            .Select((line, at) => (line, at))
            .AsParallel()
            .AsOrdered()
            .Select(each => Parse(path, each.line, each.at));
        try
        {
            return new History(OperationBuffer.ToList(operations));
        }
        catch (AggregateException failures) when (failures.InnerException is { } first)
        {
            ExceptionDispatchInfo.Throw(first);
            throw;
        }
    }

    private static IEnumerable<string> ReadLines(string path)
    {
        using FileStream file = SmallFile.Open(path);
        if (file.CanSeek && file.Length > MaxBytes)
            throw TooLarge();

        // A pipe has no length to check first.
        long total = 0;
        foreach (string line in InputText.ReadLinesAsync(file, path, MaxLineLength, default).ToBlockingEnumerable())
            yield return (total += line.Length) <= MaxBytes ? line : throw TooLarge();

        InputException TooLarge() => new($"{path} exceeds {MaxBytes >> 30} GiB; record a shorter run");
    }

    private static Operation Parse(string path, string line, int at)
    {
        try
        {
            return JsonHistory.Parse(line);
        }
        catch (Exception wrong) when (wrong is System.Text.Json.JsonException or InvalidOperationException
                                          or FormatException or KeyNotFoundException or ArgumentException)
        {
            throw new InvalidDataException(
                $"{path}, line {at + 1} is not a valid history operation: {wrong.Message}", wrong);
        }
    }
}
