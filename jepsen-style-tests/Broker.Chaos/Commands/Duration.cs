using System.Globalization;

namespace Broker.Chaos.Commands;

/// <summary>A time as people write it: 90s, 10m, 2h.</summary>
internal static class Duration
{
    public const string Allowed = "a number followed by s, m or h, such as 90s, 10m or 2h";

    public static bool TryParse(string text, out TimeSpan time)
    {
        time = default;
        int seconds = text.Length == 0 ? 0 : text[^1] switch { 's' => 1, 'm' => 60, 'h' => 3600, _ => 0 };
        const NumberStyles style = NumberStyles.AllowDecimalPoint;
        if (seconds == 0
            || !double.TryParse(text[..^1], style, CultureInfo.InvariantCulture, out double number)
            || number * seconds is <= 0 or > 1_000_000)
        {
            return false;
        }

        time = TimeSpan.FromSeconds(number * seconds);
        return true;
    }
}
