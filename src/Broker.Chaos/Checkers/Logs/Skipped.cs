using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>Says what a reader left out.</summary>
internal static class Skipped
{
    /// <summary>One sentence, or null where nothing is known to be there.</summary>
    public static string? By(Stride stride, History history)
    {
        PlaceRange between = history.Logs[stride.Key].Between(stride.From, stride.To);
        if (between.IsEmpty)
        {
            return null;
        }

        string left = stride.From == Entry.Nowhere ? "the beginning" : $"offset {stride.From}";
        string others = between.Length == 1 ? "" : $" and {between.Length - 1} more";
        return $"key {stride.Key}: process {stride.After.Process} went from {left} to offset {stride.To}, " +
               $"past value {between[0].Entry.Value} at offset {between[0].Offset}{others}";
    }
}
