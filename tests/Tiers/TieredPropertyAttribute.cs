using FsCheck.Xunit;

// Every run generates the same cases. The second number must be odd.
[assembly: Properties(Replay = "1145655947,296144285")]

namespace Tiers;

/// <summary>A property whose number of generated cases scales with the tier.</summary>
internal sealed class TieredPropertyAttribute : PropertyAttribute
{
    public TieredPropertyAttribute(int fullCases) => MaxTest = Tier.Scale(fullCases);
}
