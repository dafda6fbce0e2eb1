using Microsoft.EntityFrameworkCore;

namespace Toystore.EntityFrameworkCore;

/// <summary>The databases of one type of context, as the application has registered them.</summary>
/// <param name="Context">The type of the context.</param>
/// <param name="Names">Returns the names of the databases; null if there is one, which is named <c>""</c>.</param>
/// <param name="Open">Returns the context of a database, given the services of a new scope.</param>
internal sealed record OutboxSource(
    Type Context,
    Func<IServiceProvider, IEnumerable<string>>? Names,
    Func<IServiceProvider, string, DbContext> Open
);
