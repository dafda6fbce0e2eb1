using Xunit.v3;

namespace Toystore.Testing;

/// <summary>Gives a test or a class a category, by which <c>./check</c> selects. A test without one runs in every check.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal abstract class CategoryAttribute(string category) : Attribute, ITraitAttribute
{
    /// <inheritdoc/>
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Category", category)];
}

/// <summary>Marks tests that start a process or use a real disk. <c>./check quick</c> leaves them out.</summary>
internal sealed class IntegrationAttribute() : CategoryAttribute("Integration");

/// <summary>Marks tests that compute for seconds. <c>./check quick</c> leaves them out.</summary>
internal sealed class SlowAttribute() : CategoryAttribute("Slow");

/// <summary>Marks tests of the tests, and of what rarely changes. Only <c>./check full</c> runs them.</summary>
internal sealed class FullCheckAttribute() : CategoryAttribute("FullCheck");
