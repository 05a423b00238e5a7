using System.Globalization;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>A parsed value of <c>max.connections.per.ip.overrides</c>.</summary>
/// <param name="ByAddress">By the address as connections report it.</param>
/// <param name="HostNames">Kafka resolves these. Here they have no effect.</param>
internal sealed record AddressLimits(string Text, Dictionary<string, int> ByAddress, List<string> HostNames)
{
    private const int MaxLength = 64 << 10;

    public bool AdmitsAny => ByAddress.Values.Any(max => max > 0);

    /// <summary>Null if the text is malformed.</summary>
    public static AddressLimits? Parse(string text)
    {
        if (text.Length > MaxLength)
            return null;

        AddressLimits limits = new(text, [], []);
        foreach (string item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            int colon = item.LastIndexOf(':');
            if (colon < 1 || !int.TryParse(item[(colon + 1)..], CultureInfo.InvariantCulture, out int max) || max < 0)
                return null;

            string host = item[..colon].Trim();
            if (ClientAddress.Normalize(host.Trim('[', ']')) is { } address)
                limits.ByAddress[address] = max;
            else
                limits.HostNames.Add(host);
        }

        return limits;
    }

    /// <summary>A broker that admits no address could not even be told to change that.</summary>
    public static void Check(ConnectionLimits limits, SettingErrors errors)
    {
        if (limits.MaxConnectionsPerAddress == 0 && !Parse(limits.AddressOverrides)!.AdmitsAny)
        {
            errors.Add(Settings.ConnectionsPerAddress.Key, "found 0, which admits no client unless "
                + $"{Settings.ConnectionOverrides.Key} allows an IP address.");
        }
    }
}
