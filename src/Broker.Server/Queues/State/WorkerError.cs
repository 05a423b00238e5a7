using System.Text.Unicode;

namespace Broker.Server.Queues.State;

/// <summary>A worker's description of a failure, kept until the record's dead letter is written.</summary>
internal readonly record struct WorkerError(string Text)
{
    private const int MaxBytes = 512;

    /// <summary>Cuts a text to the stored size, between characters. Null if it is empty.</summary>
    public static string? Truncate(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        Utf8.FromUtf16(text, stackalloc byte[MaxBytes], out int length, out _);
        return text[..length];
    }
}
