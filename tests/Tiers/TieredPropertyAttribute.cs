using FsCheck.Xunit;

// The gate always generates the same cases. The second number must be odd.
[assembly: Properties(Replay = "1145655947,296144285")]

namespace Tiers;

/// <summary>A property whose number of generated cases scales with the tier. A job generates new ones.</summary>
internal sealed class TieredPropertyAttribute : PropertyAttribute
{
    public TieredPropertyAttribute(int fullCases)
    {
        MaxTest = Tier.Scale(fullCases);
        if (Search.FirstNewSeed is { } seed)
            Replay = $"{seed},296144285";
    }
}
