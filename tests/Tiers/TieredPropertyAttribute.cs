using FsCheck.Xunit;

namespace Tiers;

/// <summary>A property whose number of generated cases scales with the tier.</summary>
internal sealed class TieredPropertyAttribute : PropertyAttribute
{
    public TieredPropertyAttribute(int fullCases) => MaxTest = Tier.Scale(fullCases);
}
