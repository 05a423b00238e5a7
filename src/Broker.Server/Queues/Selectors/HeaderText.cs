using System.Globalization;

namespace Broker.Server.Queues.Selectors;

/// <summary>A record header's value. It has no type, so a selector reads it as the type that it needs.</summary>
internal sealed record HeaderText(string Text)
{
    /// <summary>A long, double or bool if the text is one; otherwise the text.</summary>
    public object Parse() =>
        long.TryParse(Text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long whole) ? whole
        : double.TryParse(Text, NumberStyles.Float, CultureInfo.InvariantCulture, out double real) ? real
        : bool.TryParse(Text, out bool flag) ? flag
        : Text;
}
