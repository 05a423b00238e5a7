namespace Broker.Schemas.Tests;

/// <summary>
/// Seeded decisions for a schema generator. Each is identified by its place in the schema, and a variant repeats most
/// decisions of its seed, so two variants are like two versions of a schema.
/// </summary>
internal sealed class Choices(int seed, int variant, int changedPercent)
{
    public int Next(string place, int count)
    {
        bool changed = Hash(place, variant, 1) % 100 < changedPercent;
        return (int)(Hash(place, changed ? variant : -1, 2) % (uint)count);
    }

    public string Pick(string place, params string[] items) => items[Next(place, items.Length)];

    private uint Hash(string place, int salt, int purpose)
    {
        ulong hash = (ulong)(((long)seed << 24) + (salt << 4) + purpose);
        foreach (char letter in place + "..")
        {
            hash = (hash ^ (hash >> 29) ^ letter) * 0x9E3779B97F4A7C15;
        }

        return (uint)(hash >> 32);
    }
}
