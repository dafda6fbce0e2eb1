using Xunit.v3;

namespace Toystore.Testing;

/// <summary>
/// Gives a test or a class a category, which decides the check that runs it. Without one, a unit test runs in <c>./check</c>, and an
/// end-to-end test in <c>./check rest</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal abstract class CategoryAttribute(string category) : Attribute, ITraitAttribute
{
    /// <inheritdoc/>
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Category", category)];
}

/// <summary>Marks unit tests that need a process, a real disk, root or Linux. They run in <c>./check rest</c>.</summary>
internal sealed class IntegrationAttribute() : CategoryAttribute("Integration");

/// <summary>Marks unit tests that take seconds. They run in <c>./check rest</c>.</summary>
internal sealed class SlowAttribute() : CategoryAttribute("Slow");

/// <summary>Marks the few end-to-end tests that run in <c>./check</c>. They need only the .NET SDK.</summary>
internal sealed class SmokeAttribute() : CategoryAttribute("Smoke");

/// <summary>Marks tests of the tests, and of what rarely changes. Only <c>./check full</c> runs them.</summary>
internal sealed class FullCheckAttribute() : CategoryAttribute("FullCheck");
