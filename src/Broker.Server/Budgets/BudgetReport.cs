using Broker.Protocol;

namespace Broker.Server.Budgets;

/// <summary>What a broker reports of one budget to its peers, which may lead partitions that it follows.</summary>
/// <param name="Owners">The largest owners.</param>
internal sealed record BudgetReport(BudgetLevel Level, long Limit, long Used, IReadOnlyDictionary<string, long> Owners)
{
    public const int MaxOwners = 16;

    /// <param name="held">What the owner holds on this broker.</param>
    public bool Allows(string owner, long held, long growth, bool isExisting) =>
        FairShare.Allows(Limit, Used, Math.Max(held, Owners.GetValueOrDefault(owner)), growth, isExisting);

    /// <summary>For each budget: i8 level, i64 limit, i64 used, i32 owners, and each one's name and bytes.</summary>
    public static byte[] Encode(IEnumerable<BudgetReport> reports)
    {
        using var writer = new ProtocolWriter();
        foreach (BudgetReport report in reports)
        {
            writer.WriteInt8((sbyte)report.Level);
            writer.WriteInt64(report.Limit);
            writer.WriteInt64(report.Used);
            writer.WriteInt32(report.Owners.Count);
            foreach ((string owner, long bytes) in report.Owners)
            {
                writer.WriteString(owner, flexible: true);
                writer.WriteInt64(bytes);
            }
        }

        return writer.ToArray();
    }

    public static BudgetReport[] Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtocolReader(bytes);
        List<BudgetReport> reports = [];
        while (reader.Remaining > 0)
        {
            var owners = new Dictionary<string, long>(StringComparer.Ordinal);
            reports.Add(new((BudgetLevel)reader.ReadInt8(), reader.ReadInt64(), reader.ReadInt64(), owners));
            for (int left = reader.ReadInt32(); left > 0; left--)
                owners[reader.ReadString(flexible: true)] = reader.ReadInt64();
        }

        return [.. reports];
    }
}
