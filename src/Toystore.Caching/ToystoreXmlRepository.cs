using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Caching;

/// <summary>
/// Stores the keys with which ASP.NET Core protects cookies and tokens in the cluster, one appended to the other, so that all instances of
/// an application can read each other's. The keys are as secret as the cluster is: protect them with a certificate as well.
/// </summary>
internal sealed class ToystoreXmlRepository(IToystore store, Key key, TimeProvider time) : IXmlRepository
{
    // ASP.NET Core reads the keys as soon as the application starts, and a node in the same process may need a moment longer.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private static readonly ReadOptions Read = new() { Policy = ConflictPolicy.LastWriteWins, Sloppy = false };
    private static readonly WriteOptions Write = new() { Policy = ConflictPolicy.LastWriteWins };

    /// <inheritdoc/>
    public IReadOnlyCollection<XElement> GetAllElements() =>
        Blocking.Run(async () =>
        {
            var began = time.GetTimestamp();
            var outcome = await store.GetAsync(key, Read);
            while (outcome is ReadOutcome.Unavailable && time.GetElapsedTime(began) < WaitTimeout)
            {
                await Task.Delay(Pause, time);
                outcome = await store.GetAsync(key, Read);
            }

            return outcome switch
            {
                ReadOutcome.Found found => XElement
                    .Parse($"<all>{Encoding.UTF8.GetString(found.Values[^1].Bytes.Span)}</all>")
                    .Elements()
                    .ToList(),
                ReadOutcome.NotFound => [],
                _ => throw ToystoreCacheException.Of(outcome),
            };
        });

    /// <inheritdoc/>
    public void StoreElement(XElement element, string friendlyName) =>
        Blocking.Run(async () =>
        {
            var outcome = await store.UpdateAsync(
                key,
                new Update.Append(Encoding.UTF8.GetBytes(element.ToString(SaveOptions.DisableFormatting) + "\n")),
                Write
            );
            return outcome is WriteOutcome.Done ? true : throw ToystoreCacheException.Of(outcome);
        });
}
